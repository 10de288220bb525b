# Derives the installed headers from the documented ones. Scripts include this file after they set PROJECT_SOURCE_DIR.
cmake_policy(VERSION 3.25)
include(${CMAKE_CURRENT_LIST_DIR}/GrapevineComponent.cmake)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt GRAPEVINE_DOCUMENTED_HEADERS REGEX "^[a-z]")
set(GRAPEVINE_HEADER_ROOTS ${GRAPEVINE_SOURCE_ROOTS} ${PROJECT_SOURCE_DIR}/testing)

# grapevine_read_includes(VARIABLE FILE): the names that a file includes in quotes.
function(grapevine_read_includes variable path)
  file(READ ${path} text)
  string(REGEX MATCHALL "\n#include \"[^\"]+" names "${text}")
  list(TRANSFORM names REPLACE "^[^\"]*\"" "")
  set(${variable} ${names} PARENT_SCOPE)
endfunction()

# grapevine_follow_includes(VARIABLE HEADER...): these headers, and all that they include directly or indirectly. It
# fails for a header that is not among the sources, such as one that protoc generates.
function(grapevine_follow_includes variable)
  set(found "")
  set(pending ${ARGN})
  while(pending)
    list(POP_FRONT pending header)
    if(NOT header IN_LIST found)
      list(APPEND found ${header})
      grapevine_locate(path ${header} ${GRAPEVINE_HEADER_ROOTS})
      grapevine_read_includes(included ${path})
      list(APPEND pending ${included})
    endif()
  endwhile()
  set(${variable} ${found} PARENT_SCOPE)
endfunction()

# grapevine_install_headers(FOLDER): copies the headers to a folder, which may be relative to the prefix. Call it from
# install(CODE).
function(grapevine_install_headers destination)
  cmake_path(ABSOLUTE_PATH destination BASE_DIRECTORY "${CMAKE_INSTALL_PREFIX}/")
  grapevine_follow_includes(headers ${GRAPEVINE_DOCUMENTED_HEADERS})
  foreach(header ${headers})
    grapevine_locate(path ${header} ${GRAPEVINE_HEADER_ROOTS})
    cmake_path(GET header PARENT_PATH folder)
    file(INSTALL ${path} DESTINATION ${destination}/${folder})
  endforeach()
  return(PROPAGATE CMAKE_INSTALL_MANIFEST_FILES)
endfunction()
