# The npm package, installed from its packed file: the tutorial, the example and the library.
grapevine_add_test(npm BUILD extended LABELS loopback PROPERTIES TIMEOUT 1800 COST 40
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/npm_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
