# The agent's decisions in simulated groups. A simulation compiles its own, optimised copy of the sources that it runs,
# for thousands of scenarios in seconds.
function(terrace_simulation name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "MODEL;AGENT")
  list(TRANSFORM arg_MODEL PREPEND simulation/)
  list(TRANSFORM arg_AGENT PREPEND ${PROJECT_SOURCE_DIR}/src/node/)
  add_executable(${name} ${arg_MODEL} ${arg_AGENT})
  target_link_libraries(${name} PRIVATE simulation_base)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
endfunction()

set(shared aws/timestamp base/age base/architecture base/error base/clock base/duration base/encoding base/json_fields
  base/loop base/ordered_reader base/random base/text node/etcd/membership)
list(TRANSFORM shared REPLACE "(.+)" "${PROJECT_SOURCE_DIR}/src/\\1.cpp")
add_library(simulation_base STATIC ${shared})
file(GLOB records CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/records/*.cpp)
list(FILTER records EXCLUDE REGEX bucket_store)
add_library(simulation_records OBJECT ${records})
terrace_unity_build(simulation_records)
target_include_directories(simulation_records PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_compile_options(simulation_records PRIVATE -O2)
target_sources(simulation_base PRIVATE $<TARGET_OBJECTS:simulation_records>)
target_include_directories(simulation_base PUBLIC ${CMAKE_CURRENT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/src)
target_compile_options(simulation_base PUBLIC -O2)
target_link_libraries(simulation_base PUBLIC fmt::fmt nlohmann_json::nlohmann_json OpenSSL::Crypto ZLIB::ZLIB)
target_link_libraries(simulation_base PRIVATE PkgConfig::re2)

terrace_simulation(simulate MODEL simulate.cpp world.cpp etcd_model.cpp effects.cpp
  AGENT etcd/agent.cpp etcd/documents.cpp)
terrace_simulation(simulate-swarm MODEL simulate_swarm.cpp swarm_world.cpp swarm_model.cpp swarm_effects.cpp
  swarm_changeover.cpp swarm_scale.cpp swarm_volumes.cpp
  AGENT swarm/swarm.cpp swarm/swarm_leader.cpp swarm/swarm_agent.cpp swarm/swarm_store.cpp swarm/swarm_peers.cpp
  apps/tasks/balance.cpp apps/tasks/capacity.cpp apps/versions/changes.cpp apps/tasks/placement.cpp apps/tasks/slots.cpp
  apps/tasks/tasks.cpp apps/tasks/volume_lock.cpp apps/tasks/volumes.cpp repair/volume_watch.cpp)
terrace_simulation(simulate-repair MODEL simulate_repair.cpp repair_world.cpp
  AGENT repair/repair.cpp repair/repairer.cpp repair/volume_watch.cpp)
terrace_simulation(simulate-runs MODEL simulate_runs.cpp AGENT apps/runs/runs.cpp ../compose/cron.cpp)
terrace_simulation(simulate-databases MODEL simulate_databases.cpp
  AGENT database/rotation.cpp database/database_url.cpp database/database_keeper.cpp)

# They only compute, so they are scheduled like the computing acceptance tests.
function(simulation_test name program)
  add_test(NAME node/${name} COMMAND nice -n 10 $<TARGET_FILE:${program}> ${ARGN})
  set_tests_properties(node/${name} PROPERTIES PROCESSORS 2 COST 200)
endfunction()
simulation_test(simulation simulate 1500)
simulation_test(simulation_mutations simulate -mutations)
simulation_test(swarm_simulation simulate-swarm 300)
simulation_test(swarm_mutations simulate-swarm -mutations)
simulation_test(swarm_volumes simulate-swarm -volumes 40)
simulation_test(swarm_scale simulate-swarm -scale)
simulation_test(repair_simulation simulate-repair 100)
simulation_test(repair_mutations simulate-repair -mutations)
simulation_test(runs_simulation simulate-runs 2000)
simulation_test(runs_mutations simulate-runs -mutations)
simulation_test(databases_simulation simulate-databases 100)
simulation_test(databases_mutations simulate-databases -mutations)
