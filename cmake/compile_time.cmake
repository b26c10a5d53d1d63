# Most of a source's compile time goes into templates that its neighbours use, too. Two measures compile them less
# often.

# 1. CMake's unity build, with one group for each folder. -DTERRACE_UNITY_BUILD=OFF turns it off.
option(TERRACE_UNITY_BUILD "Compile the sources of a folder together" ON)
add_compile_options(-Wno-subobject-linkage) # GCC takes the sources of a group for headers
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=) # so that ccache serves every clone

# Sources whose private names clash with those of a neighbour. Each line is a group of its own. If a new source clashes,
# rename the function or constant instead of adding it here.
set(separate_groups
  "src/aws/(endpoint|endpoint_rules|model|serialize)"
  "src/aws/types/ec2/instance"
  "src/aws/types/ec2/network_acl"
  "src/cli/commands/cluster/(etcd_command|keys_command)"
  "src/cli/commands/cluster/config_command"
  "src/cli/views/(change_text|test_command_views)"
  "src/lang/(functions_.*|deflate|number)"
  "tests/simulation/(simulate_repair|repair_world)"
  "tests/simulation/simulate_databases"
  "tests/simulation/simulate_runs"
  "tests/unit/aws/endpoint_test"
  "tests/unit/node/(apps_.*|certificates|membership|etcd_client)_test"
  "tests/unit/providers/tls_test"
  "tests/unit/schema/sameness_test"
  # The sub-folders of these are too small for a group each.
  "src/cluster/.*"
  "src/cluster/(apps|selftest)/.*"
  "src/cluster/(run|states)/.*"
  "src/node/apps/.*"
  # These are compiled alone for another reason: ncurses has macros with common names.
  "src/cli/commands/cluster/menu_command"
  "src/cli/commands/lab/lab_status")

# Sets RESULT to the name of the group of SOURCE, a path from the top of the project.
function(terrace_group_of source result)
  cmake_path(GET source PARENT_PATH group)
  foreach(pattern ${separate_groups})
    if(source MATCHES "^${pattern}\\.cpp$")
      set(group ${pattern})
    endif()
  endforeach()
  string(MAKE_C_IDENTIFIER ${group} group)
  set(${result} ${group} PARENT_SCOPE)
endfunction()

function(terrace_unity_build target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${TERRACE_UNITY_BUILD} UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  foreach(source ${sources})
    file(RELATIVE_PATH path ${PROJECT_SOURCE_DIR} ${source})
    terrace_group_of(${path} group)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()

# 2. The most common templates are declared extern for every source, and instantiated once. They are optimised in the
# dev build, too, which makes its program fast enough for the tests.
function(terrace_share_templates)
  foreach(header base/json_instances.h lang/instances.h aws/instances.h)
    cmake_path(GET header PARENT_PATH library)
    target_compile_options(${library} PUBLIC "SHELL:-include ${header}")
  endforeach()
  file(GLOB sources src/*/*instances.cpp)
  set_source_files_properties(${sources} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    COMPILE_OPTIONS $<$<CONFIG:Debug>:-O1>)
  # Every run reads states and AWS's models. With -O1 the lexer would call unoptimised copies of std::vector's members.
  set_source_files_properties(src/base/ordered_reader.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON
    COMPILE_OPTIONS $<$<CONFIG:Debug>:-O3>)
endfunction()
