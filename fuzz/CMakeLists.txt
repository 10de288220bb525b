# fuzz/NAME_fuzz.cc -> build/fuzz/fuzz/NAME_fuzz, run by scripts/fuzz.sh. fuzz/NAME_seeds.cc -> NAME_seeds, a program
# that writes inputs to start from into a folder.
file(GLOB targets CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_fuzz.cc)
foreach(source ${targets})
  get_filename_component(name ${source} NAME_WE)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE grapevine_msp grapevine_validation grapevine_query grapevine_services grapevine_rpc grapevine_comm grapevine_simulation
    grapevine_ordering grapevine_testnet)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
endforeach()
target_sources(signature_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/tests/crypto/p256_cases.cc)
target_include_directories(signature_fuzz PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(signature_fuzz PRIVATE OpenSSL::Crypto)
target_link_libraries(node_fuzz PRIVATE grapevine_testing)
add_executable(rpc_frame_seeds rpc_frame_seeds.cc)
target_link_libraries(rpc_frame_seeds PRIVATE grapevine_rpc)
add_executable(config_update_seeds config_update_seeds.cc)
target_link_libraries(config_update_seeds PRIVATE grapevine_ordering grapevine_testnet)
target_link_libraries(policy_text_fuzz PRIVATE grapevine_app)
