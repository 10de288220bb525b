# `grapevine dev` as developers use it, with a chaincode and the official gateway client from npm.
add_test(NAME dev COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dev_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR}
         $<TARGET_FILE:store_chaincode>)
set_tests_properties(dev PROPERTIES LABELS loopback TIMEOUT 1800 COST 30)
add_test(NAME dev-earlier-folder COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/earlier_folder_test.sh $<TARGET_FILE:grapevine>
         $<TARGET_FILE:store_chaincode> ${PROJECT_SOURCE_DIR}/tests/data)
set_tests_properties(dev-earlier-folder PROPERTIES LABELS loopback TIMEOUT 600 SKIP_RETURN_CODE 77)
if(NOT GRAPEVINE_SANITIZE)
  foreach(part JavaScript Go page)
    add_test(NAME dev-check-${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check/check_test.sh $<TARGET_FILE:grapevine>
             ${PROJECT_SOURCE_DIR} ${part})
    set_tests_properties(dev-check-${part} PROPERTIES LABELS loopback TIMEOUT 1800 COST 60 SKIP_RETURN_CODE 77)
  endforeach()
  grapevine_extended(dev-check-page)
endif()
add_test(NAME dev-ca COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ca_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
set_tests_properties(dev-ca PROPERTIES LABELS loopback TIMEOUT 900 COST 15)
add_test(NAME dev-proxy COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/proxy_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
set_tests_properties(dev-proxy PROPERTIES LABELS loopback TIMEOUT 900 COST 10 SKIP_RETURN_CODE 77)
if(NOT GRAPEVINE_SANITIZE)
  add_test(NAME dev-builder COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/builder_test.sh ${PROJECT_SOURCE_DIR})
  set_tests_properties(dev-builder PROPERTIES TIMEOUT 600)
  foreach(language node go)
    add_test(NAME dev-faulty-${language} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faulty/faulty_test.sh $<TARGET_FILE:grapevine>
             ${PROJECT_SOURCE_DIR} ${language})
    set_tests_properties(dev-faulty-${language} PROPERTIES LABELS loopback TIMEOUT 900 SKIP_RETURN_CODE 77)
  endforeach()
endif()
grapevine_extended(dev dev-earlier-folder dev-check-JavaScript dev-check-Go dev-ca dev-proxy dev-builder dev-faulty-node dev-faulty-go)

if(NOT GRAPEVINE_SANITIZE)
  add_test(NAME go COMMAND ${PROJECT_SOURCE_DIR}/tests/go/go_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
  add_test(NAME dev-java COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/java_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
  set_tests_properties(go dev-java PROPERTIES LABELS loopback TIMEOUT 1800 COST 30 SKIP_RETURN_CODE 77)
  # The first of these fills Go's cache for the other.
  set_tests_properties(go dev-faulty-go PROPERTIES RESOURCE_LOCK go-cache)
endif()
grapevine_extended(go dev-java)
grapevine_leave_to_asan(dev dev-earlier-folder dev-ca dev-proxy)
