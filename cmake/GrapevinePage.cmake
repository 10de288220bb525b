# grapevine_page(TARGET FOLDER SCRIPT...)
#
# Makes the parts of the page in FOLDER constants of the program. The scripts become one script, in this order;
# modules lose their imports, which must have one line each.
function(grapevine_page target folder)
  set(page_folder ${CMAKE_CURRENT_SOURCE_DIR}/${folder})
  cmake_path(GET folder FILENAME name)
  set(page_parts ${CMAKE_BINARY_DIR}/page/${name}_parts.cc)
  string(JOIN "," page_scripts ${ARGN})
  file(GLOB page_files CONFIGURE_DEPENDS ${page_folder}/*)
  add_custom_command(OUTPUT ${page_parts} DEPENDS ${page_files} ${CMAKE_CURRENT_FUNCTION_LIST_FILE} VERBATIM
    COMMAND ${CMAKE_COMMAND} -D page_folder=${page_folder} -D page_parts=${page_parts} -D page_scripts=${page_scripts}
            -P ${CMAKE_CURRENT_FUNCTION_LIST_FILE})
  target_sources(${target} PRIVATE ${page_parts})
  # Tools that read the sources without building them go without it.
  set_source_files_properties(${page_parts} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  # The scripts are one literal. GCC and Clang accept more than the 64 kB that the standard requires.
  set_source_files_properties(${page_parts} PROPERTIES COMPILE_OPTIONS -Wno-overlength-strings)
endfunction()

if(NOT CMAKE_SCRIPT_MODE_FILE)
  return()
endif()

# The build runs this file once more, as a script.
file(READ ${page_folder}/index.html PAGE_HTML)
file(READ ${page_folder}/style.css PAGE_STYLE)
set(PAGE_SCRIPT "")
string(REPLACE "," ";" page_scripts "${page_scripts}")
foreach(script ${page_scripts})
  file(READ ${page_folder}/${script} text)
  string(REGEX REPLACE "\nimport [^\n]*" "" text "${text}")
  string(APPEND PAGE_SCRIPT "${text}")
endforeach()
string(SHA256 PAGE_STYLE_HASH "${PAGE_STYLE}")
string(SHA256 PAGE_SCRIPT_HASH "${PAGE_SCRIPT}")
configure_file(${page_folder}/page_parts.cc.in ${page_parts} @ONLY)
file(TOUCH ${page_parts})
