# `grapevine dev` as developers use it, with a chaincode and the official gateway client from npm.
add_test(NAME dev COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/dev_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
set_tests_properties(dev PROPERTIES LABELS loopback TIMEOUT 1800 COST 30)
