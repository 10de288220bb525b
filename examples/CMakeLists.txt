# Each example is also a project of its own, which tests/processes/install_test.sh builds as its users do.
add_executable(print_blocks print_blocks/main.cc)
target_link_libraries(print_blocks PRIVATE grapevine_runtime)
add_executable(hash_file hash_file/main.cc)
target_link_libraries(hash_file PRIVATE grapevine_crypto)
add_executable(gossip_member gossip_member/main.cc)
target_link_libraries(gossip_member PRIVATE grapevine_embedding)
