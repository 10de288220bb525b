# The gRPC libraries as the other end of tests/platform/rpc (README.md). They are not instrumented, so neither are these programs:
# the directory's options, sanitizers among them, are dropped. Libraries that are absent leave their oracle out, and
# its tests skip.
set_directory_properties(PROPERTIES COMPILE_OPTIONS "-Wall;-Wextra;-O1;-g0" LINK_OPTIONS "")
set(CMAKE_CXX_FLAGS_DEBUG "")
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "")
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/bin)

include(GrapevineGrpc)
if(TARGET grapevine_grpc)
  add_executable(grpc_cpp_oracle cpp/main.cc cpp/server.cc cpp/client.cc)
  target_link_libraries(grpc_cpp_oracle PRIVATE grapevine_grpc nlohmann_json::nlohmann_json Threads::Threads)
endif()

find_program(GO go)
set(GO_PACKAGES /usr/share/gocode CACHE PATH "GOPATH with google.golang.org/grpc")
if(GO AND EXISTS ${GO_PACKAGES}/src/google.golang.org/grpc)
  file(GLOB go_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/go/*.go)
  add_custom_command(
    OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/bin/grpc_go_oracle
    COMMAND ${CMAKE_COMMAND} -E env GO111MODULE=off GOPATH=${GO_PACKAGES} GOFLAGS= CGO_ENABLED=0
            ${GO} build -o ${CMAKE_CURRENT_BINARY_DIR}/bin/grpc_go_oracle ${go_sources}
    DEPENDS ${go_sources} VERBATIM)
  add_custom_target(grpc_go_oracle DEPENDS ${CMAKE_CURRENT_BINARY_DIR}/bin/grpc_go_oracle)
endif()

foreach(oracle grpc_cpp_oracle grpc_go_oracle)
  foreach(program rpc_test all_tests)
    if(TARGET ${oracle} AND TARGET ${program})
      add_dependencies(${program} ${oracle})
    endif()
  endforeach()
endforeach()
