# The page in a browser; skipped where there is none.
add_executable(page_sample sample.cc)
target_link_libraries(page_sample PRIVATE grapevine_webui grapevine_crypto)
grapevine_add_test(page BUILD extended LABELS loopback PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh $<TARGET_FILE:page_sample> ${PROJECT_SOURCE_DIR})
grapevine_add_test(page-ledger BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ledger_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:store_chaincode>)
grapevine_add_test(page-calls BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/calls_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
grapevine_add_test(page-remote BUILD extended LABELS loopback PROPERTIES TIMEOUT 900 SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/remote_test.sh $<TARGET_FILE:grapevine>)
