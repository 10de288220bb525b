# Tests of whole processes, as users start them. They use the programs of this build.
add_executable(kill_test kill_test.cc)
target_link_libraries(kill_test PRIVATE grapevine_cli)
add_test(NAME kill COMMAND kill_test $<TARGET_FILE:grapevine> 20)
set_tests_properties(kill PROPERTIES LABELS loopback)

add_test(NAME channel-changes COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/channel_test.sh $<TARGET_FILE:grapevine>)
set_tests_properties(channel-changes PROPERTIES LABELS loopback TIMEOUT 600)
grapevine_extended(channel-changes)
grapevine_leave_to(extended channel-changes)

if(GRAPEVINE_SANITIZE)
  return()
endif()

# The phase `power_cuts` of .ci/run cuts at every sync.
add_executable(power_cut_test power_cut_test.cc synced_disk.cc)
target_link_libraries(power_cut_test PRIVATE grapevine_runtime grapevine_testnet)
add_test(NAME power_cuts COMMAND power_cut_test 23)
set_tests_properties(power_cuts PROPERTIES LABELS unit)
grapevine_extended(power_cuts TARGETS power_cut_test)

# jemalloc reports the settings that it has taken from the program.
add_test(NAME allocator COMMAND grapevine version)
set_tests_properties(allocator PROPERTIES LABELS unit ENVIRONMENT MALLOC_CONF=stats_print:true
  PASS_REGULAR_EXPRESSION "opt.background_thread: true \\(background_thread: true\\)")

add_test(NAME core_dumps COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/core_dumps_test.sh $<TARGET_FILE:grapevine>)
set_tests_properties(core_dumps PROPERTIES LABELS loopback SKIP_RETURN_CODE 77)

if(GRAPEVINE_IS_HARDENED)
  add_test(NAME hardening COMMAND ${PROJECT_SOURCE_DIR}/packaging/check_hardening.sh $<TARGET_FILE:grapevine>)
  set_tests_properties(hardening PROPERTIES LABELS static)
endif()

add_library(refuse_sockets MODULE refuse_sockets.cc)
add_test(NAME hosts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hosts_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:refuse_sockets>)
add_test(NAME as_peer COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/as_peer_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} $<TARGET_FILE:refuse_sockets>)
add_test(NAME first_process COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/first_process_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
add_library(strict_token MODULE strict_token.cc)
target_include_directories(strict_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIRS})
add_test(NAME strict_token COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/strict_token_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} $<TARGET_FILE:strict_token>)
add_test(NAME scripts COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scripts_test.sh ${PROJECT_SOURCE_DIR})
add_test(NAME lint-base COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_base_test.sh ${PROJECT_SOURCE_DIR})
set_tests_properties(lint-base PROPERTIES LABELS static SKIP_RETURN_CODE 77)
add_test(NAME install COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
add_test(NAME package COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/package_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
add_test(NAME off_chain COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/off_chain_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
add_test(NAME files COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/files_test.sh $<TARGET_FILE:grapevine> ${CMAKE_SOURCE_DIR})
add_test(NAME take_over COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/take_over_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
add_test(NAME image COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/image_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
set_tests_properties(hosts as_peer first_process strict_token package off_chain files take_over image PROPERTIES LABELS loopback)
set_tests_properties(install PROPERTIES LABELS static COST 20)
add_test(NAME headers COMMAND ${CMAKE_COMMAND} -DPROJECT_SOURCE_DIR=${PROJECT_SOURCE_DIR} -P ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.cmake)
set_tests_properties(headers PROPERTIES LABELS static)
if(GRAPEVINE_JOIN_LIBRARIES AND MOLD)  # The other builds check the order of the libraries, with the system's linker.
  set_tests_properties(install PROPERTIES ENVIRONMENT LDFLAGS=-fuse-ld=mold)
endif()
set_tests_properties(first_process strict_token off_chain PROPERTIES SKIP_RETURN_CODE 77)
grapevine_extended(install package off_chain image files take_over strict_token TARGETS strict_token)

add_test(NAME taken_over COMMAND ${PROJECT_SOURCE_DIR}/tests/releases/taken_over_test.sh $<TARGET_FILE:grapevine>)
set_tests_properties(taken_over PROPERTIES LABELS loopback SKIP_RETURN_CODE 77)
grapevine_extended(taken_over)

add_test(NAME monitoring COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.sh ${PROJECT_SOURCE_DIR})
set_tests_properties(monitoring PROPERTIES LABELS static SKIP_RETURN_CODE 77)
grapevine_extended(monitoring)
