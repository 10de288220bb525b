# The program called as `peer`, against a development network.
add_executable(store_chaincode store_chaincode.cc)
target_link_libraries(store_chaincode PRIVATE grapevine_runtime)
add_test(NAME peer COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peer_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>)
set_tests_properties(peer PROPERTIES LABELS loopback TIMEOUT 600 COST 10)
foreach(program dev_test all_tests)  # Their development networks run this chaincode.
  if(TARGET dev_test AND TARGET ${program})
    add_dependencies(${program} store_chaincode)
  endif()
endforeach()
grapevine_extended(peer TARGETS store_chaincode)  # It packages Go chaincodes.
grapevine_leave_to(extended peer)
