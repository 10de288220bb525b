# Puts src/simulator/scenario/library/*.yaml into the program: scenario/library.h. Without generated sources in the tree, and anew
# whenever one of the files changes.
set(scenario_folder ${PROJECT_SOURCE_DIR}/src/simulator/scenario/library)
file(GLOB scenario_files CONFIGURE_DEPENDS ${scenario_folder}/*.yaml)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${scenario_files})
set(SCENARIOS "")
foreach(file ${scenario_files})
  get_filename_component(name ${file} NAME_WE)
  file(READ ${file} text)
  string(APPEND SCENARIOS "    {\"${name}\", R\"yaml(${text})yaml\"},\n")
endforeach()
list(LENGTH scenario_files SCENARIO_COUNT)
configure_file(${CMAKE_CURRENT_LIST_DIR}/scenario_library.cc.in ${CMAKE_BINARY_DIR}/scenario_library.cc @ONLY)
target_sources(grapevine_scenario PRIVATE ${CMAKE_BINARY_DIR}/scenario_library.cc)
