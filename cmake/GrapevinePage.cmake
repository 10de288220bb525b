# The page of the room `view`: its parts become constants of the program. Scripts are one script, in this order.
set(page_scripts record.js ways.js format.js canvas.js map.js charts.js panels.js time.js transactions.js main.js)

if(NOT CMAKE_SCRIPT_MODE_FILE)
  set(page_folder ${CMAKE_CURRENT_SOURCE_DIR}/view/page)
  set(page_parts ${CMAKE_BINARY_DIR}/page/page_parts.cc)
  file(GLOB page_files CONFIGURE_DEPENDS ${page_folder}/*)
  add_custom_command(OUTPUT ${page_parts} DEPENDS ${page_files} ${CMAKE_CURRENT_LIST_FILE} VERBATIM
    COMMAND ${CMAKE_COMMAND} -D page_folder=${page_folder} -D page_parts=${page_parts} -P ${CMAKE_CURRENT_LIST_FILE})
  target_sources(grapevine_view PRIVATE ${page_parts})
  # Tools that read the sources without building them go without it.
  set_source_files_properties(${page_parts} PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
  return()
endif()

# The build runs this file once more, as a script.
file(READ ${page_folder}/index.html PAGE_HTML)
file(READ ${page_folder}/style.css PAGE_STYLE)
set(PAGE_SCRIPT "")
foreach(script ${page_scripts})
  file(READ ${page_folder}/${script} text)
  string(APPEND PAGE_SCRIPT "${text}")
endforeach()
string(SHA256 PAGE_STYLE_HASH "${PAGE_STYLE}")
string(SHA256 PAGE_SCRIPT_HASH "${PAGE_SCRIPT}")
configure_file(${page_folder}/page_parts.cc.in ${page_parts} @ONLY)
file(TOUCH ${page_parts})
