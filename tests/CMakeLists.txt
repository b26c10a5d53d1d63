find_package(GTest REQUIRED)
include(GoogleTest)

# What several test programs share.
file(GLOB support_sources CONFIGURE_DEPENDS support/*.cpp)
add_library(test_support STATIC ${support_sources})
target_include_directories(test_support PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(test_support PUBLIC base)
terrace_unity_build(test_support)

# terrace_unit_tests(FOLDER [LIBRARY...]): the program FOLDER_test, from unit/FOLDER/*_test.cpp. It runs at the top of
# the project, where its fixtures are.
function(terrace_unit_tests name)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS unit/${name}/*.cpp)
  add_executable(${name}_test ${sources})
  terrace_unity_build(${name}_test)
  target_link_libraries(${name}_test PRIVATE ${name} ${ARGN} test_support GTest::gmock GTest::gtest_main)
  gtest_discover_tests(${name}_test TEST_PREFIX ${name}/ DISCOVERY_TIMEOUT 60 WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
endfunction()

foreach(folder base pki diag hcl lang config modules schema state providers plugins stacks)
  terrace_unit_tests(${folder})
endforeach()
# These tests apply plans, with the built-in providers.
terrace_unit_tests(plan apply providers)
terrace_unit_tests(apply providers)
terrace_unit_tests(aws aws_provider aws_models)
foreach(folder node cluster cli)
  terrace_unit_tests(${folder} aws_models)
endforeach()

file(GLOB extras CONFIGURE_DEPENDS */tests.cmake)
foreach(extra ${extras})
  include(${extra})
endforeach()
