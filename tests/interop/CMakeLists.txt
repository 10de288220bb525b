# fabric_comm, which fabric_comm.sh runs against Fabric's own peers: needs binaries of Fabric, so it is no test of ctest.
add_executable(fabric_comm fabric_comm.cc crossing_dials.cc fabric_node.cc)
target_include_directories(fabric_comm PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(fabric_comm PRIVATE grapevine_runtime)
# Listeners for the case `listeners` of run.sh.
add_executable(event_listeners event_listeners.cc)
target_link_libraries(event_listeners PRIVATE grapevine_runtime)
# compute_update_test compares configuration updates with those of configtxlator, and is built only on request.
if(TARGET grapevine_reconfig)
  add_executable(compute_update_test EXCLUDE_FROM_ALL compute_update_test.cc)
  target_link_libraries(compute_update_test PRIVATE grapevine_reconfig grapevine_test_support)
endif()
if(NOT GRAPEVINE_SANITIZE)  # It reads the sources, so one build is enough.
  add_test(NAME fabric-releases COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/releases_test.sh)
  set_tests_properties(fabric-releases PROPERTIES LABELS static)
endif()
