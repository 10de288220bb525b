# The program called as `peer`, against a development network.
add_executable(store_chaincode store_chaincode.cc)
target_link_libraries(store_chaincode PRIVATE grapevine_runtime)
# It packages Go chaincodes.
grapevine_add_test(peer BUILD extended LABELS loopback PROPERTIES TIMEOUT 600 COST 10
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/peer_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>)
foreach(program dev_test all_tests)  # The development networks of tests/tools/dev run this chaincode.
  if(TARGET dev_test AND TARGET ${program})
    add_dependencies(${program} store_chaincode)
  endif()
endforeach()
