# Tests of the whole program against an emulated AWS. Each FOLDER/NAME_test.py is the test acceptance/NAME.

# These mostly wait for timers. They start early and take one of ctest's slots. All others take two, and run with a
# lower priority, so that they do not delay those timers.
set(waiting_tests terraced lab lab_systemd containers first_cluster apps partition configuration node_policies ignition
  forged_keys etcd_upgrade capacity delays late_answers roll interrupt menu database database_faults ci)
# Each case of these is a test of its own, acceptance/NAME/CASE.
set(split_tests terraced lab containers partition apps)
# These compute for the longest time, and start before the other computing tests.
set(long_tests types_1 types_2 answers_1 answers_2 adopt kill life operator permissions certs health selftest package
  edits faults saved_plan variables team lost_states clone)
# These have the label "extended". `check` leaves them to `check all`.
set(extended_tests life adopt referee stock older_providers faulty_provider large types_1 types_2 answers_1 answers_2
  arm64_agent container_image variables database_faults ci lives kill faults certs clone lost_states saved_plan
  documents application_documents recorded permissions policy_reach data_loss selftest package json_output dashboard
  advice node_config)
# These start before all others, and use the processors while the waiting tests wait.
set(first_tests referee stock recorded lives)

set(timeout 1500)
if(CMAKE_CXX_FLAGS_DEBUG MATCHES "-fsanitize")
  set(timeout 6000)
endif()

set(python ${PROJECT_SOURCE_DIR}/.venv/bin/python)
set(environment TERRACE=$<TARGET_FILE:terrace> TERRACED=$<TARGET_FILE:terraced>
  TERRACE_TEST_EMULATOR=${CMAKE_CURRENT_BINARY_DIR}/emulator.port
  PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR} PYTHONDONTWRITEBYTECODE=1)

add_test(NAME fixture/emulator COMMAND ${python} ${PROJECT_SOURCE_DIR}/tests/harness/shared_emulator.py)
set_tests_properties(fixture/emulator PROPERTIES FIXTURES_SETUP emulator ENVIRONMENT "${environment}" COST 1000)

# acceptance_test(NAME[/CASE] SCRIPT [ARGUMENT...])
function(acceptance_test test)
  string(REGEX REPLACE "/.*" "" name ${test})
  if(name IN_LIST waiting_tests)
    add_test(NAME acceptance/${test} COMMAND ${python} ${ARGN})
    set_tests_properties(acceptance/${test} PROPERTIES COST 300)
  else()
    add_test(NAME acceptance/${test} COMMAND nice -n 10 ${python} ${ARGN})
    set_tests_properties(acceptance/${test} PROPERTIES PROCESSORS 2 COST 10)
  endif()
  if(name IN_LIST extended_tests)
    set_tests_properties(acceptance/${test} PROPERTIES LABELS extended)
  endif()
  if(name IN_LIST long_tests)
    set_tests_properties(acceptance/${test} PROPERTIES COST 200)
  elseif(name IN_LIST first_tests)
    set_tests_properties(acceptance/${test} PROPERTIES COST 400)
  endif()
  # With the developer's SSL_CERT_DIR, each of the thousands of commands would read that folder.
  set_tests_properties(acceptance/${test} PROPERTIES ENVIRONMENT_MODIFICATION SSL_CERT_DIR=unset:
    ENVIRONMENT "${environment}" FIXTURES_REQUIRED emulator TIMEOUT ${timeout} SKIP_RETURN_CODE 77)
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
