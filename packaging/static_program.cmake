# grapevine_static_program(NAME SOURCES ... LIBRARIES ...)
#
# Links the objects of `grapevine` with a static C++ runtime, on request only. LIBRARIES must name each C++ library by its
# static file, because a shared one would load a second runtime.
function(grapevine_static_program name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LIBRARIES" ${ARGN})
  set(packaging ${CMAKE_CURRENT_FUNCTION_LIST_DIR})
  add_custom_command(OUTPUT icu_data.S
    COMMAND ${packaging}/make_icu_data.sh ${CMAKE_CURRENT_BINARY_DIR}/icu_data.S
    DEPENDS ${packaging}/make_icu_data.sh VERBATIM)
  add_custom_command(OUTPUT icu_data.o COMMAND ${GRAPEVINE_COMPILER_COMMAND} -c icu_data.S DEPENDS icu_data.S VERBATIM)

  add_executable(${name} EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/src/tools/cli/main/main.cc ${packaging}/archive/fmt_library.cc
    icu_data.o ${ARG_SOURCES})
  set_target_properties(${name} PROPERTIES UNITY_BUILD OFF CXX_VISIBILITY_PRESET hidden)
  target_compile_definitions(${name} PRIVATE $<TARGET_PROPERTY:grapevine,COMPILE_DEFINITIONS>)
  target_include_directories(${name} PRIVATE $<TARGET_PROPERTY:grapevine,INCLUDE_DIRECTORIES>)

  # Grapevine's libraries are named by their files, since their targets would bring the shared libraries along.
  set(archives "")
  get_directory_property(targets DIRECTORY ${PROJECT_SOURCE_DIR}/src BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      list(APPEND archives $<TARGET_FILE:${target}>)
      add_dependencies(${name} ${target})
    endif()
  endforeach()
  target_link_libraries(${name} PRIVATE -Wl,--start-group ${archives} ${ARG_LIBRARIES} -Wl,--end-group)

  # The program exports none of its libraries' symbols: a token's library may load another version of OpenSSL or libstdc++.
  # The allocator is the exception, because glibc must use the same one.
  target_link_options(${name} PRIVATE -Wl,-z,relro,-z,now -static-libstdc++ -static-libgcc
    -Wl,--export-dynamic,--version-script=${packaging}/archive/exports.map,--gc-sections)
endfunction()

# grapevine_static_libraries(VARIABLE TABLE): the files of the static libraries that the first column of a table names.
function(grapevine_static_libraries variable table)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${table})
  file(STRINGS ${table} libraries REGEX "^[a-z]")
  list(TRANSFORM libraries REPLACE "^([^ ]+) .*" "${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/lib\\1.a")
  set(${variable} ${libraries} PARENT_SCOPE)
endfunction()
