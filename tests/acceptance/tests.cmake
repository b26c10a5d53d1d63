# Tests of the whole program against an emulated AWS. Each FOLDER/NAME_test.py is the test acceptance/NAME.

# `check` runs these, which touch each part of the product once. All others have the label "extended".
set(quick_tests
  language state modules module_tests plugins json reference
  strict data backend
  stacks requests doctor keys roll upgrade https compose project_files backups alarms pages blocks
  agent ignition terraced/one_node_forms_a_cluster_of_one apps/Life)
# These mostly wait for timers, and are in the pool "waiting" (scheduling.cmake).
set(waiting_tests terraced lab lab_systemd containers apps partition configuration node_policies ignition
  forged_keys etcd_upgrade capacity delays late_answers roll interrupt menu database database_faults ci projects
  run_input run_output cancel changes pulls image_volumes)
# Each case of these is a test of its own, acceptance/NAME/CASE.
set(split_tests terraced lab containers partition apps)
# These take the longest, and start first.
set(long_tests referee stock recorded lives types_1 types_2 answers_1 answers_2 adopt kill life operator permissions
  certs health selftest edits faults saved_plan variables team lost_states clone large older_providers advice)
# These need a fixture next to the emulator.
set(packages_tests package container_image arm64_agent)
set(last_release_tests changes node_config)

add_executable(proxy-config acceptance/node/proxy_config.cpp)
target_compile_options(proxy-config PRIVATE ${unoptimised})
target_link_libraries(proxy-config PRIVATE node aws_models)
set_target_properties(proxy-config PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

set(timeout 2700) # next to the labs, a computing test may get a tenth of a processor
if(CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
  set(timeout 6000)
endif()

set(emulator_port TERRACE_TEST_EMULATOR=${CMAKE_CURRENT_BINARY_DIR}/emulator.port)
add_test(NAME fixture/emulator COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/harness/shared_emulator.py)
set_tests_properties(fixture/emulator PROPERTIES FIXTURES_SETUP emulator COST 9000
  ENVIRONMENT "${test_environment};${emulator_port}")

# acceptance_test(NAME[/CASE] SCRIPT [ARGUMENT...])
function(acceptance_test test)
  string(REGEX REPLACE "/.*" "" name ${test})
  set(pool computing)
  if(name IN_LIST waiting_tests)
    set(pool waiting)
  endif()
  set(cost 10)
  if(name IN_LIST long_tests)
    set(cost 300)
  endif()
  set(fixtures emulator)
  foreach(fixture packages last_release)
    if(name IN_LIST ${fixture}_tests)
      list(APPEND fixtures ${fixture})
    endif()
  endforeach()
  terrace_test(acceptance/${test} ${pool} ${cost} ${python} ${ARGN})
  set_tests_properties(acceptance/${test} PROPERTIES FIXTURES_REQUIRED "${fixtures}" TIMEOUT ${timeout})
  set_property(TEST acceptance/${test} APPEND PROPERTY ENVIRONMENT ${emulator_port})
  if(NOT test IN_LIST quick_tests)
    set_tests_properties(acceptance/${test} PROPERTIES LABELS extended)
  endif()
endfunction()

function(acceptance_cases name script)
  python_cases(${script} cases)
  foreach(case ${cases})
    if(case MATCHES "\\.test_(.+)")
      acceptance_test(${name}/${CMAKE_MATCH_1} ${script} -k *.test_${CMAKE_MATCH_1})
    else()
      acceptance_test(${name}/${case} ${script} ${case})
    endif()
  endforeach()
endfunction()

file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/*/*_test.py)
foreach(script ${scripts})
  string(REGEX REPLACE ".*/(.*)_test.py" "\\1" name ${script})
  if(name IN_LIST split_tests)
    acceptance_cases(${name} ${script})
  elseif(name MATCHES "^(types|answers)$")
    foreach(half 1 2)
      acceptance_test(${name}_${half} ${script} --part ${half}/2)
    endforeach()
  else()
    acceptance_test(${name} ${script})
  endif()
endforeach()

foreach(test ${quick_tests})
  if(NOT TEST acceptance/${test})
    message(FATAL_ERROR "quick_tests names acceptance/${test}, which does not exist. Choose another test of that part.")
  endif()
endforeach()
