# Most of a source's compile time goes into templates that its neighbours use, too. Two measures compile them less
# often.

# 1. CMake's unity build. -DTERRACE_UNITY_BUILD=OFF turns it off.
option(TERRACE_UNITY_BUILD "Compile the sources of a folder together" ON)
add_compile_options(-Wno-subobject-linkage) # GCC takes the sources of a group for headers
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=) # so that ccache serves every clone

# About 4,000 lines. The largest group decides how long an edit takes to compile.
set(unity_group_bytes 170000)
# A group's headers cost as much as 1,000 lines. So the small folders that match one of these count as one folder.
set(joined_folders
  "src/aws/types/(acm|cloudwatch|efs|kms|secretsmanager)" "src/aws/types/(dynamodb|rds|route53)"
  "src/cli(/run.*)?" "src/cli/commands/(apps|lab)"
  "src/cluster/apps(/(data|project))?"
  "src/cluster/(account|nodes)" "src/cluster/(directory|etcd|names|secrets)" "src/cluster/(selftest|states|transfer)"
  "src/node/(boot|runtime)" "src/node/(database|proxy|repair|updates|worker)"
  "src/node/apps(/(history|placement|registry))?" "src/node/(health|apps/watch)" "src/node/apps/(deploy|runs|state)"
  "src/records.*" "src/app(/(admission|compat|render|versions))?" "src/app/(backups|registry|volumes)")
# These are compiled alone: ncurses has macros with common names.
set(ncurses_sources src/cli/commands/cluster/menu_command.cpp src/cli/commands/lab/lab_status.cpp)

# terrace_group_files(PREFIX FILE...): divides the files of each folder into as few groups of equal size as the limit
# allows. Any two may meet, so the private names in a folder must differ. Each FILE is a path from the top of the
# project. Sets PREFIX to the groups' names, and PREFIX_NAME to each group's files.
function(terrace_group_files prefix)
  set(files ${ARGN})
  list(SORT files)
  foreach(file ${files})
    cmake_path(GET file PARENT_PATH folder)
    foreach(pattern ${joined_folders})
      if(folder MATCHES "^${pattern}$")
        set(folder ${pattern})
      endif()
    endforeach()
    if(file IN_LIST ncurses_sources)
      set(folder ${file})
    endif()
    string(MAKE_C_IDENTIFIER ${folder} folder_of_${file})
    file(SIZE ${PROJECT_SOURCE_DIR}/${file} bytes_of_${file})
    if(bytes_of_${file} EQUAL 0)
      set(bytes_of_${file} 1) # the folder's total is a divisor
    endif()
    math(EXPR total_${folder_of_${file}} "${total_${folder_of_${file}}} + ${bytes_of_${file}}")
  endforeach()
  set(groups "")
  foreach(file ${files})
    set(folder ${folder_of_${file}})
    math(EXPR count "${total_${folder}} / ${unity_group_bytes} + 1")
    # A file goes into the group that holds its middle.
    math(EXPR index "(${before_${folder}} + ${bytes_of_${file}} / 2) * ${count} / ${total_${folder}}")
    math(EXPR before_${folder} "${before_${folder}} + ${bytes_of_${file}}")
    list(APPEND groups ${folder}_${index})
    list(APPEND files_of_${folder}_${index} ${file})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  set(${prefix} ${groups} PARENT_SCOPE)
  foreach(group ${groups})
    set(${prefix}_${group} ${files_of_${group}} PARENT_SCOPE)
  endforeach()
endfunction()

function(terrace_unity_build target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${TERRACE_UNITY_BUILD} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  set(paths "")
  foreach(source ${sources})
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    list(APPEND paths ${path})
  endforeach()
  terrace_group_files(unity ${paths})
  foreach(group ${unity})
    list(TRANSFORM unity_${group} PREPEND ${PROJECT_SOURCE_DIR}/)
    set_source_files_properties(${unity_${group}} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()

# 2. The most common templates are declared extern for every source, and instantiated once.
function(terrace_share_templates)
  foreach(header base/json_instances.h lang/instances.h aws/instances.h)
    cmake_path(GET header PARENT_PATH library)
    target_compile_options(${library} PUBLIC "SHELL:-include ${header}")
  endforeach()
  file(GLOB sources src/*/*instances.cpp)
  set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
endfunction()
