# The parts of the simulated world that only tests and benchmarks use: ready-made networks
# and transcripts. Their headers are "simulation/NAME.h". No library can include them; other projects get them with
# Grapevine::simulation.
file(GLOB sources CONFIGURE_DEPENDS simulation/*.cc)
add_library(grapevine_testing STATIC ${sources})
add_library(Grapevine::testing ALIAS grapevine_testing)
set(include_root ${PROJECT_BINARY_DIR}/include/testing-library)
file(MAKE_DIRECTORY ${include_root})
file(CREATE_LINK ${CMAKE_CURRENT_SOURCE_DIR}/simulation ${include_root}/simulation SYMBOLIC)
target_include_directories(grapevine_testing PUBLIC $<BUILD_INTERFACE:${include_root}>)
target_link_libraries(grapevine_testing PUBLIC grapevine_simulation)
if(PROJECT_IS_TOP_LEVEL)
  target_link_libraries(grapevine_simulation INTERFACE $<INSTALL_INTERFACE:grapevine_testing>)
else()
  target_link_libraries(grapevine_simulation INTERFACE grapevine_testing)
endif()
