find_package(GTest REQUIRED)
include(GoogleTest)
include(scheduling.cmake)

# The tests' own sources are not optimised, so that they compile faster.
set(unoptimised $<$<CONFIG:Release>:-O0>)

# What several test programs share.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(test_support STATIC ${support_sources})
target_include_directories(test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(test_support PUBLIC base)
target_compile_options(test_support PRIVATE ${unoptimised})
terrace_unity_build(test_support)

# terrace_unit_tests(FOLDER [LIBRARY...]): the program FOLDER_test, from unit/FOLDER/*_test.cpp. It runs at the top of
# the project, where its fixtures are.
function(terrace_unit_tests name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS unit/${name}/*.cpp)
  add_executable(${name}_test ${sources})
  target_compile_options(${name}_test PRIVATE ${unoptimised})
  terrace_unity_build(${name}_test)
  target_link_libraries(${name}_test PRIVATE ${name} ${ARGN} test_support GTest::gmock GTest::gtest_main)
  gtest_discover_tests(${name}_test TEST_PREFIX ${name}/ DISCOVERY_TIMEOUT 60 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    PROPERTIES RESOURCE_GROUPS computing:1 COST 5000)
endfunction()

foreach(folder base pki diag hcl lang config modules schema state providers plugins stacks)
  terrace_unit_tests(${folder})
endforeach()
# These tests apply plans, with the built-in providers.
terrace_unit_tests(plan apply providers)
terrace_unit_tests(apply providers)
terrace_unit_tests(aws aws_provider aws_models)
foreach(folder records docker app node cluster cli)
  terrace_unit_tests(${folder} aws_models)
endforeach()

# Sets `result` to the cases that are written in a Python script, as CLASS.METHOD. A class with a setUpClass, also from a
# base in that script, is one case: CLASS.
function(python_cases script result)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${script})
  file(READ ${script} text)
  string(REGEX MATCHALL "\n(class [A-Za-z0-9_(]+|    def setUpClass|    def test_[A-Za-z0-9_]+)" definitions "${text}")
  set(cases "")
  foreach(definition ${definitions})
    if(definition MATCHES "class ([^(]+)\\(?(.*)")
      set(class ${CMAKE_MATCH_1})
      if("${CMAKE_MATCH_2}" IN_LIST together)
        list(APPEND together ${class})
      endif()
    elseif(definition MATCHES "def setUpClass")
      list(APPEND together ${class})
    elseif(class IN_LIST together)
      list(APPEND cases ${class})
    elseif(definition MATCHES "def (.+)")
      list(APPEND cases ${class}.${CMAKE_MATCH_1})
    endif()
  endforeach()
  list(REMOVE_DUPLICATES cases)
  set(${result} ${cases} PARENT_SCOPE)
endfunction()

file(GLOB extras CONFIGURE_DEPENDS */tests.cmake)
foreach(extra ${extras})
  include(${extra})
endforeach()
