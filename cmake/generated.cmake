# Generated sources, and the data that the programs carry.

# The list of resource types and data sources.
file(GLOB_RECURSE type_sources CONFIGURE_DEPENDS src/aws/types/*.cpp src/aws/provider/*.cpp)
add_custom_command(OUTPUT each_type.cpp
  COMMAND ${PROJECT_SOURCE_DIR}/tools/list-types ${PROJECT_SOURCE_DIR}/src/aws each_type.cpp
  DEPENDS ${type_sources} tools/list-types VERBATIM)
target_sources(aws_provider PRIVATE ${PROJECT_BINARY_DIR}/each_type.cpp)

# AWS's API models, compressed. A program that uses the client links aws_models.
file(GLOB model_files CONFIGURE_DEPENDS src/aws/model/*.json)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/models)
foreach(file ${model_files})
  cmake_path(GET file STEM name)
  set(model ${PROJECT_BINARY_DIR}/models/${name}.gz)
  add_custom_command(OUTPUT ${model} COMMAND gzip -9 -n -c ${file} > ${model} DEPENDS ${file} VERBATIM)
  list(APPEND models ${model})
endforeach()
terrace_embed(aws_models terrace::aws::model_files ${PROJECT_BINARY_DIR}/models ${models})

file(GLOB_RECURSE platform_files CONFIGURE_DEPENDS platform/*)
list(FILTER platform_files EXCLUDE REGEX "/\\.terraform|\\.tfstate") # left by a run inside platform/
list(FILTER platform_files EXCLUDE REGEX "/platform/shared/[^/]*$") # these come in through the links to them
terrace_embed(platform_files terrace::cluster::platform_files ${PROJECT_SOURCE_DIR}/platform ${platform_files})
target_link_libraries(cluster PRIVATE platform_files)

file(GLOB released CONFIGURE_DEPENDS src/cluster/released/*.gz)
terrace_embed(released_platforms terrace::cluster::released_platforms
  ${PROJECT_SOURCE_DIR}/src/cluster/released ${released})
target_link_libraries(cluster PRIVATE released_platforms)

file(GLOB data_scripts CONFIGURE_DEPENDS src/node/apps/data/scripts/*)
terrace_embed(data_scripts terrace::node::data_scripts ${PROJECT_SOURCE_DIR}/src/node/apps/data/scripts ${data_scripts})
target_link_libraries(node PRIVATE data_scripts)

file(GLOB page_files CONFIGURE_DEPENDS src/cli/views/pages/*)
terrace_embed(page_files terrace::cli::page_files ${PROJECT_SOURCE_DIR}/src/cli/views/pages ${page_files})
find_path(DYGRAPHS_FOLDER dygraph.min.js PATHS /usr/share/javascript/dygraphs NO_CMAKE_FIND_ROOT_PATH REQUIRED)
terrace_embed(graph_library terrace::cli::graph_library ${DYGRAPHS_FOLDER} ${DYGRAPHS_FOLDER}/dygraph.min.js)
target_link_libraries(cli PRIVATE page_files graph_library)

file(GLOB emulator_files CONFIGURE_DEPENDS emulator/*.py)
terrace_embed(emulator_files terrace::lab::emulator_files ${PROJECT_SOURCE_DIR}/emulator ${emulator_files})
target_link_libraries(lab PRIVATE emulator_files)

file(GLOB_RECURSE boot_files CONFIGURE_DEPENDS src/lab/boot/*)
terrace_embed(boot_files terrace::lab::boot_files ${PROJECT_SOURCE_DIR}/src/lab/boot ${boot_files})
target_link_libraries(lab PRIVATE boot_files)
