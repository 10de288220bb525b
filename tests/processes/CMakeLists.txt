# Tests of whole processes, as users start them. They use the programs of this build.
add_test(NAME install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
set_tests_properties(install PROPERTIES LABELS loopback TIMEOUT 300)

add_test(NAME package COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/package_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
set_tests_properties(package PROPERTIES LABELS loopback TIMEOUT 300)

add_executable(kill_test kill_test.cc)
target_link_libraries(kill_test PRIVATE grapevine_app)
add_test(NAME kill COMMAND kill_test $<TARGET_FILE:grapevine> 20)
set_tests_properties(kill PROPERTIES LABELS loopback TIMEOUT 300)

add_executable(heaps_test heaps_test.cc ${PROJECT_SOURCE_DIR}/src/app/main/heaps.cc)
target_include_directories(heaps_test PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_link_libraries(heaps_test PRIVATE GTest::gtest_main)
add_test(NAME heaps COMMAND heaps_test --gtest_brief=1)
set_tests_properties(heaps PROPERTIES LABELS unit)

add_test(NAME off_chain COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/off_chain_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
set_tests_properties(off_chain PROPERTIES LABELS loopback TIMEOUT 300 SKIP_RETURN_CODE 77)

add_test(NAME files COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/files_test.sh $<TARGET_FILE:grapevine> ${CMAKE_SOURCE_DIR})
set_tests_properties(files PROPERTIES LABELS loopback TIMEOUT 300)
