# What is installed besides the program and the libraries, and the Debian packages of all of it: grapevine and
# libgrapevine-dev (scripts/package.sh).
include(GNUInstallDirs)
include(private_runtime.cmake)
include(static_program.cmake)
add_subdirectory(archive)
add_subdirectory(peer)

# From the command line's own definition.
add_custom_command(OUTPUT grapevine.1.gz completion
  COMMAND grapevine manual > grapevine.1
  COMMAND gzip -9nf grapevine.1
  COMMAND grapevine completion > completion
  DEPENDS grapevine VERBATIM)
add_custom_target(grapevine_manual ALL DEPENDS grapevine.1.gz completion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/grapevine.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT program)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/completion DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions
        RENAME grapevine COMPONENT program)

# In packages only.
function(install_in_package component)
  install(${ARGN} COMPONENT ${component} EXCLUDE_FROM_ALL)
endfunction()
install_in_package(program FILES core.yaml DESTINATION /usr/share/grapevine)  # debian/postinst copies it.
install_in_package(program DIRECTORY DESTINATION /etc/grapevine)
install_in_package(program FILES environment DESTINATION /etc/default RENAME grapevine)
install_in_package(program FILES grapevine.service grapevine@.service DESTINATION /lib/systemd/system)
install_in_package(program FILES debian/copyright DESTINATION /usr/share/doc/grapevine)
install_in_package(program CODE "execute_process(COMMAND \"${CMAKE_CURRENT_SOURCE_DIR}/copy_manual.sh\"
                                 \"\$ENV{DESTDIR}/usr/share/doc/grapevine\" COMMAND_ERROR_IS_FATAL ANY)")
install_in_package(program CODE "execute_process(COMMAND \"${CMAKE_CURRENT_SOURCE_DIR}/make_sbom.sh\" \"$<TARGET_FILE:grapevine>\"
                                 OUTPUT_FILE \"\$ENV{DESTDIR}/usr/share/doc/grapevine/sbom.cdx.json\" COMMAND_ERROR_IS_FATAL ANY)")
install_in_package(program CODE "execute_process(COMMAND \"${CMAKE_CURRENT_SOURCE_DIR}/gcc_runtime.sh\" licence \"$<TARGET_FILE:grapevine>\"
                                 OUTPUT_FILE \"\$ENV{DESTDIR}/usr/share/doc/grapevine/gcc.txt\" COMMAND_ERROR_IS_FATAL ANY)")
install_in_package(program DIRECTORY chart go chart/monitoring DESTINATION /usr/share/grapevine)
install_in_package(development FILES debian/copyright DESTINATION /usr/share/doc/libgrapevine-dev)
install_in_package(development DIRECTORY ${PROJECT_SOURCE_DIR}/examples/print_blocks
                   ${PROJECT_SOURCE_DIR}/examples/hash_file ${PROJECT_SOURCE_DIR}/examples/gossip_member
                   DESTINATION /usr/share/doc/libgrapevine-dev/examples)
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/conffiles "/etc/default/grapevine\n")

# What programs that link the libraries need: the libraries of scripts/packages.txt.
file(READ ${PROJECT_SOURCE_DIR}/scripts/packages.txt libraries)
string(REGEX REPLACE ".*# libraries\n([^#]*)\n#.*" "\\1" libraries "${libraries}")
string(REPLACE "\n" ", " libraries "${libraries}")

set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_COMPONENTS_GROUPING IGNORE)
set(CPACK_COMPONENTS_ALL program development)
set(CPACK_SET_DESTDIR ON)
set(CPACK_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PRE_BUILD_SCRIPTS ${CMAKE_CURRENT_SOURCE_DIR}/debian/strip_archives.cmake)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ
    WORLD_EXECUTE)
set(CPACK_PACKAGE_CONTACT "The Grapevine authors")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)

set(CPACK_DEBIAN_PROGRAM_PACKAGE_NAME grapevine)
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PROGRAM_DESCRIPTION "peer of Hyperledger Fabric networks
It takes the place of a peer in an existing network: it validates and stores
blocks, executes chaincode and endorses with it, holds private data, and serves
applications through Fabric's gateway.")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_DEPENDS "adduser, ca-certificates")
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SUGGESTS git)  # `chaincode deploy` asks it for a folder's files.
set(CPACK_DEBIAN_PROGRAM_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS /usr/lib/${CMAKE_LIBRARY_ARCHITECTURE})  # It goes before a newer GCC's folder.
set(CPACK_DEBIAN_PROGRAM_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/preinst
    "${CMAKE_CURRENT_SOURCE_DIR}/debian/postinst;${CMAKE_CURRENT_SOURCE_DIR}/debian/prerm;${CMAKE_CURRENT_SOURCE_DIR}/debian/postrm;${CMAKE_CURRENT_BINARY_DIR}/conffiles")

set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_NAME libgrapevine-dev)
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_SECTION libdevel)
set(CPACK_DEBIAN_DEVELOPMENT_DESCRIPTION "libraries to embed a peer of Hyperledger Fabric networks
Static libraries, headers, files for CMake and pkg-config, and examples.
Programs that link them must be compiled with GCC 16.")
set(CPACK_DEBIAN_DEVELOPMENT_PACKAGE_DEPENDS "pkg-config, ${libraries}")
include(CPack)
