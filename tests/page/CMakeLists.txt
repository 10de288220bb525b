# The page in a browser; skipped where there is none.
add_executable(page_sample sample.cc)
target_link_libraries(page_sample PRIVATE grapevine_webui grapevine_crypto)
add_test(NAME page COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/page_test.sh $<TARGET_FILE:page_sample> ${CMAKE_SOURCE_DIR})
set_tests_properties(page PROPERTIES LABELS loopback TIMEOUT 300 SKIP_RETURN_CODE 77)
if(NOT GRAPEVINE_SANITIZE)
  add_test(NAME page-ledger COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/ledger_test.sh $<TARGET_FILE:grapevine>
           $<TARGET_FILE:store_chaincode>)
  add_test(NAME page-calls COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/calls_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
  add_test(NAME page-remote COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/remote_test.sh $<TARGET_FILE:grapevine>)
  set_tests_properties(page-ledger page-calls page-remote PROPERTIES LABELS loopback TIMEOUT 900 SKIP_RETURN_CODE 77)
endif()
grapevine_extended(page page-ledger page-calls page-remote TARGETS page_sample)
