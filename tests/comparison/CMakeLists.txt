# The comparison itself needs Fabric's programs. Its drawing, checker and verdict need only Go's standard library.
grapevine_add_test(comparison BUILD extended
  COMMAND sh -c "go list ./plan || { echo 'Go 1.27 or later is missing'; exit 77; }; go test ./plan ./history ./verdict"
  PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} TIMEOUT 600 SKIP_RETURN_CODE 77 RESOURCE_LOCK go-cache)
