# What is installed for other programs.

# grapevine_find_gcc_release(VARIABLE): the release of GCC whose standard library this build uses. base/result.h compares
# it with that of the program.
function(grapevine_find_gcc_release variable)
  execute_process(COMMAND ${GRAPEVINE_COMPILER_COMMAND} -x c++ -include version -E -dM /dev/null
                  OUTPUT_VARIABLE macros COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "_GLIBCXX_RELEASE ([0-9]+)" unused "${macros}")
  set(${variable} ${CMAKE_MATCH_1} PARENT_SCOPE)
endfunction()

# grapevine_install(NAME...): libraries and headers of these components, as Grapevine::NAME for find_package(Grapevine)
# and together as `grapevine` for pkg-config.
function(grapevine_install)
  include(GNUInstallDirs)
  include(CMakePackageConfigHelpers)
  set(libraries "")
  foreach(name ${ARGN})
    set_target_properties(grapevine_${name} PROPERTIES EXPORT_NAME ${name})
    target_include_directories(grapevine_${name} INTERFACE $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/grapevine>)
    install(TARGETS grapevine_${name} EXPORT GrapevineTargets
            ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development)
    list(PREPEND libraries -lgrapevine_${name})
  endforeach()
  grapevine_find_gcc_release(GRAPEVINE_GCC_RELEASE)
  target_compile_definitions(grapevine_base INTERFACE $<INSTALL_INTERFACE:GRAPEVINE_GCC_RELEASE=${GRAPEVINE_GCC_RELEASE}>)
  # The includes are followed when installing, so that an edit of a header does not configure the build again.
  install(CODE "set(PROJECT_SOURCE_DIR \"${PROJECT_SOURCE_DIR}\")
                include(\"${PROJECT_SOURCE_DIR}/cmake/GrapevineHeaders.cmake\")
                grapevine_install_headers(\"${CMAKE_INSTALL_INCLUDEDIR}/grapevine\")" COMPONENT development)
  list(JOIN libraries " " GRAPEVINE_LIBRARIES)
  install(EXPORT GrapevineTargets NAMESPACE Grapevine:: DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/Grapevine
          COMPONENT development)
  configure_package_config_file(${PROJECT_SOURCE_DIR}/cmake/GrapevineConfig.cmake.in
    ${PROJECT_BINARY_DIR}/GrapevineConfig.cmake INSTALL_DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/Grapevine)
  write_basic_package_version_file(${PROJECT_BINARY_DIR}/GrapevineConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
  install(FILES ${PROJECT_BINARY_DIR}/GrapevineConfig.cmake ${PROJECT_BINARY_DIR}/GrapevineConfigVersion.cmake
          DESTINATION ${CMAKE_INSTALL_LIBDIR}/cmake/Grapevine COMPONENT development)
  file(RELATIVE_PATH GRAPEVINE_PREFIX_FROM_PC /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
  configure_file(${PROJECT_SOURCE_DIR}/cmake/grapevine.pc.in ${PROJECT_BINARY_DIR}/grapevine.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/grapevine.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig
          COMPONENT development)
endfunction()
