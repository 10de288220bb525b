# Tests of whole processes, as users start them. They use the programs of this build.
add_executable(kill_test kill_test.cc)
target_link_libraries(kill_test PRIVATE grapevine_cli)
grapevine_add_test(kill BUILD basic LABELS loopback COMMAND kill_test $<TARGET_FILE:grapevine> 20)

grapevine_add_test(channel-changes BUILD extended LABELS loopback PROPERTIES TIMEOUT 600
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/channel_test.sh $<TARGET_FILE:grapevine>)

if(GRAPEVINE_SANITIZE)
  return()
endif()

# The phase `power_cuts` of .ci/run cuts at every sync.
add_executable(power_cut_test power_cut_test.cc synced_disk.cc)
target_link_libraries(power_cut_test PRIVATE grapevine_runtime grapevine_testnet)
grapevine_add_test(power_cuts BUILD extended LABELS unit COMMAND power_cut_test 23)

# jemalloc reports the settings that it has taken from the program.
grapevine_add_test(allocator BUILD basic LABELS unit ENVIRONMENT MALLOC_CONF=stats_print:true COMMAND grapevine version
  PROPERTIES PASS_REGULAR_EXPRESSION "opt.background_thread: true \\(background_thread: true\\)")

grapevine_add_test(core_dumps BUILD basic LABELS loopback PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/core_dumps_test.sh $<TARGET_FILE:grapevine>)

if(GRAPEVINE_IS_HARDENED)
  grapevine_add_test(hardening BUILD basic LABELS static
    COMMAND ${PROJECT_SOURCE_DIR}/packaging/check_hardening.sh $<TARGET_FILE:grapevine>)
endif()

add_library(refuse_sockets MODULE refuse_sockets.cc)
grapevine_add_test(hosts BUILD basic LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/hosts_test.sh $<TARGET_FILE:grapevine> $<TARGET_FILE:refuse_sockets>)
grapevine_add_test(as_peer BUILD basic LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/as_peer_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} $<TARGET_FILE:refuse_sockets>)
grapevine_add_test(first_process BUILD basic LABELS loopback PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/first_process_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})

add_library(strict_token MODULE strict_token.cc)
target_include_directories(strict_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIRS})
grapevine_add_test(strict_token BUILD extended LABELS loopback PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/strict_token_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR} $<TARGET_FILE:strict_token>)

grapevine_add_test(scripts BUILD basic COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/scripts_test.sh ${PROJECT_SOURCE_DIR})
grapevine_add_test(lint-base BUILD basic LABELS static PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/lint_base_test.sh ${PROJECT_SOURCE_DIR})
grapevine_add_test(headers BUILD basic LABELS static
  COMMAND ${CMAKE_COMMAND} -DPROJECT_SOURCE_DIR=${PROJECT_SOURCE_DIR} -P ${CMAKE_CURRENT_SOURCE_DIR}/headers_test.cmake)

if(GRAPEVINE_JOIN_LIBRARIES AND MOLD)  # The other builds check the order of the libraries, with the system's linker.
  set(linker "LDFLAGS=-fuse-ld=mold -fno-link-libatomic")  # GrapevineDevelopment.cmake gives the reason for the second.
endif()
grapevine_add_test(install BUILD extended LABELS static ENVIRONMENT ${linker} PROPERTIES COST 20
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/install_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
grapevine_add_test(package BUILD extended LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/package_test.sh ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR})
grapevine_add_test(off_chain BUILD extended LABELS loopback PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/off_chain_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
grapevine_add_test(files BUILD extended LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/files_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
grapevine_add_test(take_over BUILD extended LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/take_over_test.sh $<TARGET_FILE:grapevine> ${PROJECT_SOURCE_DIR})
grapevine_add_test(image BUILD extended LABELS loopback
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/image_test.sh $<TARGET_FILE:grapevine_for_image> ${PROJECT_SOURCE_DIR})
grapevine_add_test(taken_over BUILD extended LABELS loopback PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${PROJECT_SOURCE_DIR}/tests/releases/taken_over_test.sh $<TARGET_FILE:grapevine>)
grapevine_add_test(monitoring BUILD extended LABELS static PROPERTIES SKIP_RETURN_CODE 77
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/monitoring_test.sh ${PROJECT_SOURCE_DIR})
