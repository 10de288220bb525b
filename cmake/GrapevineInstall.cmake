# What is installed for other programs. installed_headers.txt lists the headers; all others are private.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt GRAPEVINE_LISTED_HEADERS REGEX "^[a-z]")

# grapevine_short_names(NAME FOLDER): writes the listed short names of a component below FOLDER. Each is a header
# "NAME/header.h" that includes "NAME/subfolder/header.h".
function(grapevine_short_names name folder)
  file(MAKE_DIRECTORY ${folder}/${name})
  foreach(line ${GRAPEVINE_LISTED_HEADERS})
    if(line MATCHES "^${name}/")
      string(REPLACE " " ";" aliases ${line})
      list(POP_FRONT aliases header)
      foreach(alias ${aliases})
        file(CONFIGURE OUTPUT ${folder}/${alias} CONTENT "#include \"${header}\"\n")
      endforeach()
    endif()
  endforeach()
endfunction()

# grapevine_install_headers(SHORT_NAMES): installs the listed headers, and their short names from that folder.
function(grapevine_install_headers short_names)
  string(REPLACE " " ";" headers "${GRAPEVINE_LISTED_HEADERS}")
  foreach(header ${headers})
    grapevine_locate(source ${header} ${GRAPEVINE_SOURCE_ROOTS} ${PROJECT_SOURCE_DIR}/testing ${short_names})
    get_filename_component(folder ${header} DIRECTORY)
    install(FILES ${source} DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/grapevine/${folder} COMPONENT development)
  endforeach()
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
    grapevine_short_names(${name} ${PROJECT_BINARY_DIR}/short_names)
    list(PREPEND libraries -lgrapevine_${name})
  endforeach()
  grapevine_install_headers(${PROJECT_BINARY_DIR}/short_names)
  # What headers include of Fabric's messages.
  install(DIRECTORY ${PROJECT_BINARY_DIR}/proto/ DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/grapevine COMPONENT development
          FILES_MATCHING PATTERN "*.pb.h")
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
