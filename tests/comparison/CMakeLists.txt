# The comparison itself needs Fabric's programs. Its drawing, checker and verdict need only Go's standard library.
if(NOT GRAPEVINE_SANITIZE)
  add_test(NAME comparison WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
    COMMAND sh -c "go list ./plan || { echo 'Go 1.27 or later is missing'; exit 77; }; go test ./plan ./history ./verdict")
  set_tests_properties(comparison PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77 RESOURCE_LOCK go-cache)
endif()
grapevine_extended(comparison)
