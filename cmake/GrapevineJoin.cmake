# Joined builds compile many folders in one unit. Most compile time goes into templates that all files share, so this
# takes half the work (CONTRIBUTING.md).

# grapevine_unit(TARGET NAME SOURCE...): compiles the sources as one unit, joined/NAME.cc, of the target.
# The unit names them relative to the project, so that ccache finds the result in every build folder and checkout.
function(grapevine_unit target name)
  set(text "")
  foreach(source ${ARGN})
    file(RELATIVE_PATH source ${PROJECT_SOURCE_DIR} ${source})
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  set(unit ${CMAKE_CURRENT_BINARY_DIR}/joined/${name}.cc)
  file(CONFIGURE OUTPUT ${unit} CONTENT "${text}" @ONLY)
  target_sources(${target} PRIVATE ${unit})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
endfunction()

# grapevine_join(NAME LIBRARY...): moves the sources of these libraries into one unit of grapevine_base, which every program
# links. The libraries keep their targets, with empty archives, so that programs are linked as in any other build.
function(grapevine_join name)
  set(joined "")
  foreach(component ${ARGN})
    set(library grapevine_${component})
    if(NOT TARGET ${library})  # Some builds have no tools.
      continue()
    endif()
    grapevine_sources(${component} sources)
    list(APPEND joined ${sources})
    get_target_property(generated ${library} SOURCES)
    list(REMOVE_ITEM generated ${sources})
    set_target_properties(${library} PROPERTIES SOURCES ${CMAKE_CURRENT_FUNCTION_LIST_FILE} LINKER_LANGUAGE CXX)
    target_sources(grapevine_base PRIVATE ${generated})
    get_target_property(links ${library} LINK_LIBRARIES)
    list(FILTER links EXCLUDE REGEX "^grapevine_|^CLI11")
    target_link_libraries(grapevine_base PRIVATE ${links})
  endforeach()
  if(joined)
    grapevine_unit(grapevine_base ${name} ${joined})
  endif()
endfunction()
