# Checks that the installed headers are those of the manual, and reports their number.
#   cmake -DPROJECT_SOURCE_DIR=FOLDER -P headers_test.cmake
cmake_minimum_required(VERSION 4.4)
include(${PROJECT_SOURCE_DIR}/cmake/GrapevineHeaders.cmake)

# report_count(DESCRIPTION HEADER...): counts these headers together with all that they include.
function(report_count description)
  grapevine_follow_includes(headers ${ARGN})
  list(LENGTH headers count)
  message(STATUS "${count} headers ${description}")
endfunction()

file(READ ${PROJECT_SOURCE_DIR}/docs/reference/embedding.md page)
string(REGEX MATCHALL "`[a-z_/]+\\.h`" named "${page}")
list(TRANSFORM named REPLACE "`" "")
list(REMOVE_DUPLICATES named)
list(SORT named)
if(NOT named STREQUAL GRAPEVINE_DOCUMENTED_HEADERS)
  message(SEND_ERROR "cmake/installed_headers.txt must list the headers of embedding.md, in this order: ${named}")
endif()

foreach(header ${GRAPEVINE_DOCUMENTED_HEADERS})
  grapevine_locate(path ${header} ${GRAPEVINE_HEADER_ROOTS})
  file(READ ${path} text)
  if(text MATCHES " Internal[ \n]")
    message(SEND_ERROR "${header} is documented, but marked as internal")
  endif()
endforeach()

set(used "")
file(GLOB examples ${PROJECT_SOURCE_DIR}/examples/*/main.cc)
foreach(example ${examples})
  grapevine_read_includes(included ${example})
  list(APPEND used ${included})
endforeach()
foreach(header ${used})
  if(NOT header IN_LIST GRAPEVINE_DOCUMENTED_HEADERS)
    message(SEND_ERROR "An example includes ${header}, which is not documented")
  endif()
endforeach()

report_count("are included by the examples" ${used})
report_count("are installed" ${GRAPEVINE_DOCUMENTED_HEADERS})
