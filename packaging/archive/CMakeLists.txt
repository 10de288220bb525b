# The program of the archive (scripts/package.sh). It has the same objects as `grapevine`, and all libraries but glibc
# are linked into it. It links on Debian 12 only. OpenSSL is that of Debian 13, which the script unpacks into the folder
# `openssl` of the build; it serves objects that were compiled for an earlier OpenSSL 3.
add_custom_command(OUTPUT icu_data.S
  COMMAND ${PROJECT_SOURCE_DIR}/packaging/make_icu_data.sh ${CMAKE_CURRENT_BINARY_DIR}/icu_data.S
  DEPENDS ${PROJECT_SOURCE_DIR}/packaging/make_icu_data.sh VERBATIM)
add_custom_command(OUTPUT icu_data.o COMMAND ${CMAKE_CXX_COMPILER} -c icu_data.S DEPENDS icu_data.S VERBATIM)

add_executable(grapevine_portable EXCLUDE_FROM_ALL ${PROJECT_SOURCE_DIR}/src/tools/cli/main/main.cc
  fmt_library.cc glibc_2_34.cc p11_kit_modules.cc p11_kit_unused.cc icu_data.o)
set_target_properties(grapevine_portable PROPERTIES UNITY_BUILD OFF CXX_VISIBILITY_PRESET hidden)
target_compile_definitions(grapevine_portable PRIVATE $<TARGET_PROPERTY:grapevine,COMPILE_DEFINITIONS>)
target_include_directories(grapevine_portable PRIVATE $<TARGET_PROPERTY:grapevine,INCLUDE_DIRECTORIES>)
target_include_directories(grapevine_portable SYSTEM PRIVATE ${P11KIT_INCLUDE_DIRS})

# Grapevine's libraries are named by their files, since their targets would bring the shared libraries along.
set(archives "")
get_directory_property(targets DIRECTORY ${PROJECT_SOURCE_DIR}/src BUILDSYSTEM_TARGETS)
foreach(target ${targets})
  get_target_property(type ${target} TYPE)
  if(type STREQUAL "STATIC_LIBRARY")
    list(APPEND archives $<TARGET_FILE:${target}>)
    add_dependencies(grapevine_portable ${target})
  endif()
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS libraries.txt)
file(STRINGS libraries.txt libraries REGEX "^[a-z]")
list(TRANSFORM libraries REPLACE "^([^ ]+) .*" "${CMAKE_SYSROOT}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE}/lib\\1.a")
list(TRANSFORM libraries REPLACE "^.*(/usr/lib/[^/]+/lib(crypto|ssl)\\.a)$" "${PROJECT_BINARY_DIR}/openssl\\1")
target_link_libraries(grapevine_portable PRIVATE -Wl,--start-group ${archives} ${libraries} -Wl,--end-group)

# The program exports none of its libraries' symbols: a token's library may load another version of OpenSSL. The
# allocator is the exception, because glibc must use the same one.
target_link_options(grapevine_portable PRIVATE $<TARGET_PROPERTY:grapevine,LINK_OPTIONS> -static-libstdc++ -static-libgcc
  -Wl,--export-dynamic,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map,--gc-sections)
