# SUBJECT/NAME_bench.cc and SUBJECT/NAME_study.cc become programs of these names. Build them with the preset release.
# A study measures no time: it runs the model behind a figure in docs/protocol.
find_package(benchmark REQUIRED)
file(GLOB bench_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*/*_bench.cc)
foreach(source ${bench_sources})
  get_filename_component(name ${source} NAME_WE)
  if(name STREQUAL "comm_bench")
    continue()
  endif()
  add_executable(${name} ${source})
  foreach(component base wire crypto msp comm ledger state validation node rpc runtime testing testnet)
    if(TARGET grapevine_${component})
      target_link_libraries(${name} PRIVATE grapevine_${component})
    endif()
  endforeach()
  target_link_libraries(${name} PRIVATE benchmark::benchmark grapevine_paths)
  # The macro BENCHMARK uses __COUNTER__, of which clang warns as an extension.
  target_compile_options(${name} PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>)
endforeach()
target_link_libraries(idemix_bench PRIVATE nlohmann_json::nlohmann_json)

add_executable(push_study gossip/push_study.cc)
target_link_libraries(push_study PRIVATE grapevine_spreading)
add_executable(election_study gossip/election_study.cc)
target_link_libraries(election_study PRIVATE grapevine_testing)
add_executable(mixed_study gossip/mixed_study.cc)
target_link_libraries(mixed_study PRIVATE grapevine_testing)

# The transport beside the gRPC C++ library, where that is installed, and gossip handshakes.
include(GrapevineGrpc)
if(TARGET grapevine_grpc AND TARGET grapevine_rpc)
  file(GLOB comm_bench_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/transport/comm_bench*.cc)
  add_executable(comm_bench ${comm_bench_sources})
  set_target_properties(comm_bench PROPERTIES UNITY_BUILD OFF)  # each transport has a ClientStream and a ServerStream
  target_link_libraries(comm_bench PRIVATE grapevine_comm grapevine_rpc grapevine_runtime grapevine_testnet
                        grapevine_grpc fmt::fmt nlohmann_json::nlohmann_json Threads::Threads grapevine_paths)
endif()
