cmake_minimum_required(VERSION 3.25)
project(terrace VERSION 0.1.0 LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_OPTIMIZE_DEPENDENCIES ON) # a library is compiled without waiting for those below it
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
add_compile_options(-Wall -Wextra -Werror)
# GCC 12 sees overlaps that are not there in std::string's assignments once it optimises (GCC bug 105651).
add_compile_options(-Wno-restrict)
# The same bug has it see writes beyond the end of short strings.
add_compile_options("$<$<CONFIG:Release>:-Wno-array-bounds;-Wno-stringop-overflow;-Wno-stringop-overread>")
# What only the optimiser suspects differs between compilers, and stops nobody's build.
add_compile_options("$<$<CONFIG:Release>:-Wno-error=maybe-uninitialized;-Wno-error=dangling-pointer>")
# GCC takes a source that is compiled in a group for a header.
add_compile_options(-Wno-subobject-linkage)

find_program(MOLD mold)
if(MOLD)
  add_link_options($<$<CONFIG:Debug>:-fuse-ld=mold>)
endif()
find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${PROJECT_SOURCE_DIR}/tools/cached-compiler)
  add_compile_options(-fpch-preprocess)
endif()

find_program(Python3_EXECUTABLE python3 HINTS /usr/bin REQUIRED)
include(cmake/libraries.cmake)

enable_testing()
include(GoogleTest)
include(cmake/embed.cmake)
include(cmake/groups.cmake)

# Sources that are compiled alone, and without precompiled headers. Common templates are optimised in the dev build, too.
set_source_files_properties(src/base/instances.cpp src/base/fmt_instances.cpp src/base/json_instances.cpp src/base/ordered_reader.cpp
  src/lang/instances.cpp src/aws/instances.cpp
  PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS $<$<CONFIG:Debug>:-O1>)
# ncurses has macros with common names.
set_source_files_properties(src/cli/commands/cluster/menu_command.cpp src/cli/commands/lab/lab_status.cpp PROPERTIES SKIP_PRECOMPILE_HEADERS ON)

# A plan's text may have many thousand objects: unlike the rest of cli it is compiled to be fast.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  set_source_files_properties(src/cli/views/change_text.cpp src/cli/views/plan_text.cpp src/cli/views/plan_view.cpp
    PROPERTIES SKIP_PRECOMPILE_HEADERS ON COMPILE_OPTIONS -O2)
endif()

# One library a folder of src/, with what it may include: the layers of docs/architecture.md.
function(terrace_library name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/${name}/*.cpp)
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR}/src)
  target_link_libraries(${name} PUBLIC ${ARGN})
  terrace_group(${name} ${sources})
endfunction()

terrace_library(base static::curl static::z OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)
terrace_library(pki base OpenSSL::Crypto)
terrace_library(diag base static::icuuc)
terrace_library(hcl diag)
terrace_library(lang hcl pki static::crypt static::mpfr static::re2 static::yaml-cpp)
terrace_library(config lang)
terrace_library(schema lang)
terrace_library(state config schema)
terrace_library(plan state)
terrace_library(apply state plan)
terrace_library(aws schema static::pugixml)
file(GLOB_RECURSE aws_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/aws/*.cpp)
add_custom_command(OUTPUT each_type.cpp COMMAND ${PROJECT_SOURCE_DIR}/tools/list-types ${PROJECT_SOURCE_DIR}/src/aws each_type.cpp
  DEPENDS ${aws_sources} ${PROJECT_SOURCE_DIR}/tools/list-types VERBATIM)
target_sources(aws PRIVATE ${PROJECT_BINARY_DIR}/each_type.cpp)
# The API models go in compressed.
set(models)
file(GLOB model_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/aws/model/*.json)
foreach(file ${model_files})
  get_filename_component(name ${file} NAME_WE)
  set(model ${PROJECT_BINARY_DIR}/models/${name}.gz)
  add_custom_command(OUTPUT ${model} COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/models
    COMMAND gzip -9 -n -c ${file} > ${model} DEPENDS ${file} VERBATIM)
  list(APPEND models ${model})
endforeach()
terrace_embed(aws terrace::aws::model_files ${PROJECT_BINARY_DIR}/models ${models})
terrace_library(backends state aws)
terrace_library(node aws diag pki static::nghttp2)
terrace_library(lab node aws)
file(GLOB emulator_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/emulator/*.py)
terrace_embed(lab terrace::lab::emulator_files ${PROJECT_SOURCE_DIR}/emulator ${emulator_files})
terrace_library(providers schema state pki)
terrace_library(stacks plan apply)
terrace_library(json_format plan)
terrace_library(tftest apply)
terrace_library(modules config static::archive)
terrace_library(plugins schema state pki modules providers)
terrace_library(cluster stacks node aws pki)
file(GLOB_RECURSE platform_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/platform/*)
list(FILTER platform_files EXCLUDE REGEX "/\\.terraform|\\.tfstate") # what a run inside platform/ leaves behind
list(FILTER platform_files EXCLUDE REGEX "/platform/shared/[^/]*$") # these come in through the links to them
terrace_embed(cluster terrace::cluster::platform_files ${PROJECT_SOURCE_DIR}/platform ${platform_files})
file(GLOB released_platforms CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/cluster/released/*.gz)
terrace_embed(cluster terrace::cluster::released_platforms ${PROJECT_SOURCE_DIR}/src/cluster/released ${released_platforms})
terrace_library(cli cluster json_format modules tftest backends lab node aws providers plugins stacks pki static::formw ${CMAKE_DL_LIBS})
target_compile_definitions(cli PUBLIC TERRACE_VERSION="${PROJECT_VERSION}")
file(GLOB page_files CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/cli/views/pages/*)
terrace_embed(cli terrace::cli::page_files ${PROJECT_SOURCE_DIR}/src/cli/views/pages ${page_files})

# What most sources read is compiled once, and so are the templates that they use.
set(common_headers <algorithm> <functional> <map> <memory> <optional> <set> <string> <vector> <fmt/format.h>)
target_precompile_headers(base PRIVATE ${common_headers} src/base/json_instances.h)
foreach(library pki diag hcl)
  target_precompile_headers(${library} REUSE_FROM base)
endforeach()
target_precompile_headers(lang PRIVATE ${common_headers} src/lang/convert.h src/lang/instances.h)
foreach(library config schema state plan apply)
  target_precompile_headers(${library} REUSE_FROM lang)
endforeach()
# In a release these are compiled with -Os, which needs precompiled headers of its own.
set(seldom_busy modules providers plugins stacks tftest json_format)
foreach(library ${seldom_busy})
  if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
    target_precompile_headers(${library} REUSE_FROM lang)
  elseif(library STREQUAL modules)
    target_precompile_headers(modules PRIVATE ${common_headers} src/lang/convert.h src/lang/instances.h)
  else()
    target_precompile_headers(${library} REUSE_FROM modules)
  endif()
endforeach()
target_precompile_headers(aws PRIVATE ${common_headers} src/aws/instances.h)
foreach(library backends node lab cluster)
  target_precompile_headers(${library} REUSE_FROM aws)
endforeach()
target_precompile_headers(cli PRIVATE ${common_headers} src/aws/instances.h src/cli/run/providers.h src/cli/run/signals.h)

# gold leaves out what is not used and holds equal functions once.
set(SMALL_PROGRAM -Wl,--as-needed -fuse-ld=gold -Wl,--gc-sections -Wl,--icf=safe)
# What mostly waits for AWS or for a person is compiled to be small.
foreach(library aws backends node lab cluster cli ${seldom_busy})
  target_compile_options(${library} PRIVATE $<$<CONFIG:Release>:-Os>)
endforeach()
# What a plan does for each object is optimised across sources.
set_target_properties(hcl lang config schema state plan PROPERTIES INTERPROCEDURAL_OPTIMIZATION_RELEASE ON)
target_link_options(hcl INTERFACE $<$<CONFIG:Release>:-flto=auto>)

# First comes what base/instances.cpp has of common templates. Else the linker takes copies that are not optimised, and from libraries that the agent does without.
set(INSTANCES $<FILTER:$<TARGET_OBJECTS:base>,INCLUDE,instances>)

if(EXISTS ${PROJECT_SOURCE_DIR}/src/main.cpp)
  add_executable(terrace ${INSTANCES} src/main.cpp)
  target_link_libraries(terrace PRIVATE cli)
  if(NOT CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
    target_sources(terrace PRIVATE src/allocator.cpp)
    target_link_libraries(terrace PRIVATE ${MIMALLOC})
  endif()
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    add_custom_command(OUTPUT openssl_stubs.cpp COMMAND ${PROJECT_SOURCE_DIR}/tools/openssl-stubs openssl_stubs.cpp ${OPENSSL_SSL_LIBRARY} ${OPENSSL_CRYPTO_LIBRARY}
      DEPENDS ${PROJECT_SOURCE_DIR}/tools/openssl-stubs ${OPENSSL_SSL_LIBRARY} VERBATIM)
    target_sources(terrace PRIVATE src/lazy_openssl.cpp ${PROJECT_BINARY_DIR}/openssl_stubs.cpp)
  endif()
  target_link_options(terrace PRIVATE -Wl,--as-needed "$<$<CONFIG:Release>:${SMALL_PROGRAM};-s>")
  set_target_properties(terrace PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR} INSTALL_RPATH "$ORIGIN/../lib/terrace"
    BUILD_WITH_INSTALL_RPATH ON) # else the path is padded with empty entries, which mean the working directory
  target_link_options(terrace PRIVATE -Wl,--disable-new-dtags) # so that this path also counts for what the libraries need
  install(TARGETS terrace RUNTIME DESTINATION bin)
  # Man pages and completion are made from the program's own help: by the one that was built, or by TERRACE_HERE where that runs elsewhere.
  set(TERRACE_HERE $<TARGET_FILE:terrace> CACHE STRING "A terrace that this machine can run")
  install(CODE "execute_process(COMMAND \"${PROJECT_SOURCE_DIR}/tools/reference\" install \"${TERRACE_HERE}\"
    \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/share\" COMMAND_ERROR_IS_FATAL ANY)")
  install(FILES LICENSE DESTINATION share/doc/terrace RENAME copyright)
endif()

add_executable(terraced ${INSTANCES} src/terraced.cpp)
# Its API models are those of the operations that it calls: this model_files() stands in the place of the one in `aws`.
set(agent_services autoscaling cloudwatch ec2 s3 ssm sts partitions)
list(TRANSFORM agent_services REPLACE "(.+)" "${PROJECT_BINARY_DIR}/agent_models/\\1.gz" OUTPUT_VARIABLE agent_models)
file(GLOB_RECURSE agent_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/node/*.cpp ${PROJECT_SOURCE_DIR}/src/aws/*.cpp)
add_custom_command(OUTPUT ${agent_models}
  COMMAND ${PROJECT_SOURCE_DIR}/tools/agent-models ${PROJECT_BINARY_DIR}/agent_models ${agent_services}
  DEPENDS ${PROJECT_SOURCE_DIR}/tools/agent-models ${model_files} ${agent_sources} VERBATIM)
terrace_embed(terraced terrace::aws::model_files ${PROJECT_BINARY_DIR}/agent_models ${agent_models})
target_include_directories(terraced PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_options(terraced PRIVATE ${SMALL_PROGRAM})
target_link_libraries(terraced PRIVATE node)
set_target_properties(terraced PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
# What a node gets: the agent with its libraries beside it, for an image that has neither.
set(AGENT_ARCHIVE ${CMAKE_BINARY_DIR}/terraced.tar.gz)
add_custom_command(OUTPUT ${AGENT_ARCHIVE} COMMAND ${PROJECT_SOURCE_DIR}/tools/pack-agent $<TARGET_FILE:terraced> ${AGENT_ARCHIVE}
  DEPENDS terraced ${PROJECT_SOURCE_DIR}/tools/pack-agent VERBATIM)
add_custom_target(agent ALL DEPENDS ${AGENT_ARCHIVE})
install(TARGETS terraced RUNTIME DESTINATION bin COMPONENT terraced)
install(FILES ${AGENT_ARCHIVE} DESTINATION share/terrace OPTIONAL)

add_subdirectory(tests)
