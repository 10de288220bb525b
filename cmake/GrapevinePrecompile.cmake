# Precompiles common headers for clang's build of separate files, which spends most of its time on parsing them.
# A source gets only a header that it includes anyway, so a missing include is still an error. The choice is made when
# CMake configures.

# grapevine_precompile(HEADER...): each source of this folder gets the first of these headers that it includes.
function(grapevine_precompile)
  file(GLOB_RECURSE files RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.h *.cc)
  foreach(file ${files})
    file(STRINGS ${file} includes REGEX "^#include \"")
    list(TRANSFORM includes REPLACE "^#include \"([^\"]*).*" "\\1")
    foreach(included ${includes})
      list(APPEND users_of_${included} ${file})
    endforeach()
  endforeach()

  list(JOIN GRAPEVINE_GROUPS "|" groups)
  list(TRANSFORM GRAPEVINE_SOURCE_ROOTS PREPEND -I OUTPUT_VARIABLE include_flags)
  string(TOUPPER ${CMAKE_BUILD_TYPE} type)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  foreach(header ${ARGN})
    string(MAKE_C_IDENTIFIER ${header} name)
    set(output ${CMAKE_CURRENT_BINARY_DIR}/${name}.pch)
    # The header is not compiled directly, because "#pragma once" has no effect in a main file.
    file(CONFIGURE OUTPUT ${output}.h CONTENT "#include \"${header}\"\n")
    add_custom_command(OUTPUT ${output} DEPFILE ${output}.d DEPENDS grapevine_proto VERBATIM
      COMMAND ${CMAKE_CXX_COMPILER} ${flags} -std=c++23 ${include_flags}
              -isystem ${PROJECT_BINARY_DIR}/proto -fpch-instantiate-templates -MD -MF ${output}.d
              -x c++-header ${output}.h -o ${output})
    grapevine_locate(path ${header} ${GRAPEVINE_SOURCE_ROOTS})
    file(RELATIVE_PATH waiting ${CMAKE_CURRENT_SOURCE_DIR} ${path})
    while(waiting)
      list(POP_BACK waiting file)
      if(NOT is_assigned_${file})
        set(is_assigned_${file} ON)
        string(REGEX REPLACE "^(${groups})/(.*)" "\\2" included ${file})
        list(APPEND waiting ${users_of_${included}})
        set_property(SOURCE ${file} APPEND PROPERTY COMPILE_OPTIONS -include-pch ${output})
        set_property(SOURCE ${file} APPEND PROPERTY OBJECT_DEPENDS ${output})
      endif()
    endwhile()
  endforeach()
endfunction()
