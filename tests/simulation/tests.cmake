# The etcd agent's decisions in simulated groups. Built with optimisation, for thousands of scenarios in seconds.
set(node_source ${PROJECT_SOURCE_DIR}/src)
add_executable(simulate simulation/simulate.cpp simulation/world.cpp simulation/etcd_model.cpp simulation/effects.cpp
  ${node_source}/node/etcd/agent.cpp ${node_source}/node/etcd/membership.cpp ${node_source}/node/etcd/documents.cpp ${node_source}/base/json_fields.cpp
  ${node_source}/base/ordered_reader.cpp  ${node_source}/base/loop.cpp ${node_source}/base/clock.cpp ${node_source}/base/random.cpp)
target_include_directories(simulate PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${node_source})
target_compile_options(simulate PRIVATE -O2)
target_link_libraries(simulate PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto fmt::fmt)
set_target_properties(simulate PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_test(NAME node/simulation COMMAND simulate 3000)
add_test(NAME node/simulation_mutations COMMAND simulate -mutations)

# The swarm agent's, the same way.
add_executable(simulate-swarm simulation/simulate_swarm.cpp simulation/swarm_world.cpp simulation/swarm_model.cpp
  ${node_source}/node/swarm/swarm.cpp ${node_source}/node/swarm/swarm_leader.cpp ${node_source}/node/swarm/swarm_agent.cpp ${node_source}/node/etcd/membership.cpp
  ${node_source}/base/loop.cpp ${node_source}/base/clock.cpp ${node_source}/base/random.cpp)
target_include_directories(simulate-swarm PRIVATE ${CMAKE_CURRENT_SOURCE_DIR} ${node_source})
target_compile_options(simulate-swarm PRIVATE -O2)
target_link_libraries(simulate-swarm PRIVATE OpenSSL::Crypto fmt::fmt)
set_target_properties(simulate-swarm PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_test(NAME node/swarm_simulation COMMAND simulate-swarm 1000)
add_test(NAME node/swarm_mutations COMMAND simulate-swarm -mutations)
