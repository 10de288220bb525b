# No test runs these programs, so they are built only on request. The phase `programs` of .ci/run builds them.
# fabric_comm, which fabric_comm.sh runs against Fabric's own peers: needs binaries of Fabric, so it is no test of ctest.
add_executable(fabric_comm fabric_comm.cc crossing_dials.cc fabric_node.cc)
target_include_directories(fabric_comm PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
target_link_libraries(fabric_comm PRIVATE grapevine_runtime)
# Listeners for the case `listeners` of run.sh.
add_executable(event_listeners event_listeners.cc)
target_link_libraries(event_listeners PRIVATE grapevine_runtime)
# compute_update_test compares configuration updates with those of configtxlator.
if(TARGET grapevine)
  add_executable(compute_update_test compute_update_test.cc)
  target_link_libraries(compute_update_test PRIVATE grapevine_reconfig grapevine_test_support)
endif()

grapevine_add_test(fabric-releases BUILD basic LABELS static COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/releases_test.sh)
