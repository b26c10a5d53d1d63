# One ctest run has all tests. A test takes slots of one of three pools, so that tests which wait run next to tests
# which compute:
#
#   labs       clusters with real etcd and Docker. They burn processor time for as long as they live. If they slow each
#              other down, they live longer and cost more, so one runs for each processor
#   waiting    tests that mostly wait for timers
#   computing  all others. They have a lower priority, so that they do not delay those timers
#
# Within a pool, the test with the highest COST starts first. JOBS in the environment stands for the processors.
cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
if("$ENV{JOBS}" MATCHES "^[1-9][0-9]*$")
  set(processors $ENV{JOBS})
endif()
set(lab_slots ${processors})
if(lab_slots LESS 2)
  set(lab_slots 2) # a lab in QEMU takes two
endif()
set(waiting_slots ${lab_slots})
math(EXPR computing_slots "${processors} + 1")
set(CTEST_RESOURCE_SPEC_FILE ${PROJECT_BINARY_DIR}/test_slots.json PARENT_SCOPE)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/test_slots.json CONTENT [[
{"version": {"major": 1, "minor": 0}, "local": [{
  "labs": [{"id": "0", "slots": ${lab_slots}}],
  "waiting": [{"id": "0", "slots": ${waiting_slots}}],
  "computing": [{"id": "0", "slots": ${computing_slots}}]
}]}
]])

set(python ${PROJECT_SOURCE_DIR}/.venv/bin/python)
set(test_environment TERRACE=$<TARGET_FILE:terrace> TERRACED=$<TARGET_FILE:terraced>
  PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/harness:${PROJECT_SOURCE_DIR} PYTHONDONTWRITEBYTECODE=1)

# terrace_test(NAME POOL COST COMMAND...): a test that prints its processor time. The exit code 77 means "cannot run".
function(terrace_test name pool cost)
  add_test(NAME ${name} COMMAND ${python} -I ${PROJECT_SOURCE_DIR}/tests/harness/measure.py ${pool} ${ARGN})
  set_tests_properties(${name} PROPERTIES RESOURCE_GROUPS ${pool}:1 COST ${cost} SKIP_RETURN_CODE 77
    ENVIRONMENT "${test_environment}")
endfunction()

# What several tests need is made once, by a fixture. Its label keeps it out of runs that do not need it.
terrace_test(fixture/last_release computing 9000 ${python} ${PROJECT_SOURCE_DIR}/tests/harness/releases.py)
set_tests_properties(fixture/last_release PROPERTIES FIXTURES_SETUP last_release LABELS extended)
if(CMAKE_BUILD_TYPE STREQUAL Release)
  terrace_test(fixture/packages computing 9000
    ${PROJECT_SOURCE_DIR}/terrace-dev package -no-build ${PROJECT_BINARY_DIR}/packages)
  set_tests_properties(fixture/packages PROPERTIES FIXTURES_SETUP packages LABELS extended)
  list(APPEND test_environment TERRACE_TEST_PACKAGES=${PROJECT_BINARY_DIR}/packages)
endif()
