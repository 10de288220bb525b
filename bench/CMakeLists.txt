# bench/NAME_bench.cc with NAME_bench_*.cc -> program NAME_bench, linked with every component that exists and with the benchmark library.
# Build them optimised (preset release); each prints what it measures.
find_package(benchmark REQUIRED)
file(GLOB bench_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*_bench.cc)
foreach(source ${bench_sources})
  get_filename_component(name ${source} NAME_WE)
  if(name STREQUAL "comm_bench")
    continue()
  endif()
  file(GLOB parts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}_*.cc)
  add_executable(${name} ${source} ${parts})
  foreach(component base wire crypto msp comm ledger state validation node rpc runtime testing testnet)
    if(TARGET grapevine_${component})
      target_link_libraries(${name} PRIVATE grapevine_${component})
    endif()
  endforeach()
  target_link_libraries(${name} PRIVATE benchmark::benchmark grapevine_paths)
endforeach()
target_link_libraries(idemix_bench PRIVATE nlohmann_json::nlohmann_json)

# Measure no time: the models behind the figures in docs/protocol.
add_executable(push_study push_study.cc)
target_link_libraries(push_study PRIVATE grapevine_gossip)
add_executable(election_study election_study.cc)
target_link_libraries(election_study PRIVATE grapevine_testing)
add_executable(mixed_study mixed_study.cc)
target_link_libraries(mixed_study PRIVATE grapevine_testing)

# The transport beside the gRPC C++ library, where that is installed, and gossip handshakes.
include(GrapevineGrpc)
if(TARGET grapevine_grpc AND TARGET grapevine_rpc)
  file(GLOB comm_bench_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/comm_bench*.cc)
  add_executable(comm_bench ${comm_bench_sources})
  set_target_properties(comm_bench PROPERTIES UNITY_BUILD OFF)  # each transport has a ClientStream and a ServerStream
  target_link_libraries(comm_bench PRIVATE grapevine_comm grapevine_rpc grapevine_runtime grapevine_testnet
                        grapevine_grpc fmt::fmt nlohmann_json::nlohmann_json Threads::Threads grapevine_paths)
endif()
