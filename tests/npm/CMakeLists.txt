# The npm package, installed from its packed file: the tutorial, the example and the library.
if(NOT GRAPEVINE_SANITIZE)
  add_test(NAME npm COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/npm_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
  set_tests_properties(npm PROPERTIES LABELS loopback TIMEOUT 1800 COST 40)
endif()
grapevine_extended(npm)
