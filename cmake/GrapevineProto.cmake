# C++ for Fabric's messages from our own .proto files, kept inside the wire library: `#include "gossip/message.pb.h"`
# is for the libraries that link grapevine_wire.
set(proto_root ${PROJECT_SOURCE_DIR}/src/common/wire/proto)
set(proto_out ${PROJECT_BINARY_DIR}/proto)
file(GLOB_RECURSE proto_files CONFIGURE_DEPENDS RELATIVE ${proto_root} ${proto_root}/*.proto)
set(proto_generated)
set(proto_headers)
# They are compiled together, in a third of the time; names that each of them has for itself become different ones.
set(proto_unit "#include <google/protobuf/generated_message_reflection.h>\n")
foreach(proto ${proto_files})
  string(REGEX REPLACE "\\.proto$" "" stem ${proto})
  add_custom_command(
    OUTPUT ${proto_out}/${stem}.pb.cc ${proto_out}/${stem}.pb.h
    COMMAND ${CMAKE_COMMAND} -E make_directory ${proto_out}
    COMMAND protobuf::protoc --cpp_out=${proto_out} -I ${proto_root} ${proto}
    DEPENDS ${proto_root}/${proto} VERBATIM)
  list(APPEND proto_generated ${proto_out}/${stem}.pb.cc)
  list(APPEND proto_headers ${proto_out}/${stem}.pb.h)
  string(MAKE_C_IDENTIFIER ${stem} id)
  foreach(name schemas file_default_instances file_message_globals file_reflection_data _static_init2_)
    string(APPEND proto_unit "#undef ${name}\n#define ${name} ${name}_${id}\n")
  endforeach()
  string(APPEND proto_unit "#include \"${stem}.pb.cc\"\n")
endforeach()
add_custom_target(grapevine_proto DEPENDS ${proto_headers})  # for tools that read the sources without compiling them
file(CONFIGURE OUTPUT ${proto_out}/messages.cc CONTENT "${proto_unit}" @ONLY)
target_sources(grapevine_wire PRIVATE ${proto_out}/messages.cc ${proto_generated})
set_source_files_properties(${proto_generated} PROPERTIES HEADER_FILE_ONLY ON)
# More than -O1 makes them no faster; in unoptimised builds the time to compile counts more.
set(proto_optimisation -O1)
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
if((GRAPEVINE_JOIN_LIBRARIES AND NOT CMAKE_CXX_FLAGS_${build_type} MATCHES "-O[23s]") OR GRAPEVINE_EDITED
   OR NOT (CMAKE_BUILD_TYPE OR CMAKE_CONFIGURATION_TYPES OR CMAKE_CXX_FLAGS MATCHES -O))
  set(proto_optimisation -O0)
endif()
set_source_files_properties(${proto_out}/messages.cc PROPERTIES COMPILE_OPTIONS "-w;${proto_optimisation}" SKIP_UNITY_BUILD_INCLUSION ON)
target_include_directories(grapevine_wire SYSTEM PUBLIC $<BUILD_INTERFACE:${proto_out}>)
