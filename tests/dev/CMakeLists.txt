# `grapevine dev` as developers use it, with a chaincode and the official gateway client from npm.
grapevine_add_test(dev BUILD extended LABELS loopback PROPERTIES TIMEOUT 1800 COST 30
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dev_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} $<TARGET_FILE:store_chaincode>)
grapevine_add_test(dev-earlier-folder BUILD extended LABELS loopback PROPERTIES TIMEOUT 600 COST 10 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/earlier_folder_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>
          ${PROJECT_SOURCE_DIR}/tests/data)
grapevine_add_test(dev-deploy BUILD extended LABELS loopback PROPERTIES TIMEOUT 600 COST 10
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/deploy_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>)
grapevine_add_test(dev-fork BUILD extended LABELS loopback PROPERTIES TIMEOUT 600 COST 10
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fork_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>)
grapevine_add_test(dev-ca BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 COST 15
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ca_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
grapevine_add_test(dev-proxy BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 COST 10 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/proxy_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})

if(GRAPEVINE_SANITIZE)
  return()
endif()

grapevine_add_test(dev-check-JavaScript BUILD extended LABELS loopback PROPERTIES TIMEOUT 1800 COST 60 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check/check_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} JavaScript)
grapevine_add_test(dev-check-Go BUILD sweeps LABELS loopback PROPERTIES TIMEOUT 1800 COST 60 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check/check_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} Go)
grapevine_add_test(dev-check-page BUILD sweeps LABELS loopback PROPERTIES TIMEOUT 1800 COST 60 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check/check_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} page)
grapevine_add_test(dev-packing BUILD extended PROPERTIES TIMEOUT 600 COST 10
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/packing_test.sh $<TARGET_FILE:grapevine>)
grapevine_add_test(dev-builder BUILD extended PROPERTIES TIMEOUT 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/builder_test.sh ${PROJECT_SOURCE_DIR})
grapevine_add_test(dev-faulty-node BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faulty/faulty_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} node)
grapevine_add_test(dev-java BUILD sweeps LABELS loopback PROPERTIES TIMEOUT 1800 COST 30 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/java_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
# The first of these fills Go's cache for the other.
grapevine_add_test(dev-faulty-go BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77 RESOURCE_LOCK go-cache
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/faulty/faulty_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} go)
grapevine_add_test(go BUILD extended LABELS loopback PROPERTIES TIMEOUT 1800 COST 30 SKIP_RETURN_CODE 77 RESOURCE_LOCK go-cache
  COMMAND ${PROJECT_SOURCE_DIR}/tests/go/go_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
