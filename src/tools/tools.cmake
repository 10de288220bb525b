# The tools and the program. src/CMakeLists.txt includes this file, so paths are relative to src.
grapevine_component(ca DEPENDS config PRIVATE_LIBRARIES OpenSSL::Crypto nlohmann_json::nlohmann_json)
grapevine_component(client DEPENDS ca ordering runtime testnet LIBRARIES nlohmann_json::nlohmann_json)
grapevine_component(admin DEPENDS client)
grapevine_component(reconfig DEPENDS client)
grapevine_component(project DEPENDS reconfig PRIVATE_LIBRARIES ${GRAPEVINE_YAML})
grapevine_component(dev DEPENDS admin project standalone)
grapevine_component(deploy DEPENDS dev PRIVATE_LIBRARIES OpenSSL::Crypto)
grapevine_component(cli DEPENDS deploy scenario LIBRARIES CLI11::CLI11 PRIVATE_LIBRARIES OpenSSL::Crypto ${GRAPEVINE_YAML})
# The builder of development networks is two texts in the program.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tools/dev/builder.sh tools/dev/sources/node_build.cjs)
file(READ tools/dev/builder.sh BUILDER_SCRIPT)
file(READ tools/dev/sources/node_build.cjs NODE_BUILD_SCRIPT)
configure_file(tools/dev/builder_script.cc.in ${CMAKE_BINARY_DIR}/builder_script.cc @ONLY)
target_sources(grapevine_dev PRIVATE ${CMAKE_BINARY_DIR}/builder_script.cc)
grapevine_page(grapevine_dev tools/dev/page/browser elements.mjs values.mjs visit.mjs known_calls.mjs chain.mjs keys.mjs
               query.mjs call_form.mjs channel.mjs calls.mjs activity.mjs main.mjs)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tools/dev/check/clock.sh tools/dev/check/conditions.cjs
             tools/dev/check/imports.cjs tools/dev/check/errors.cjs)
file(READ tools/dev/check/errors.cjs ERRORS_SCRIPT)
file(READ tools/dev/check/conditions.cjs CONDITIONS_SCRIPT)
file(READ tools/dev/check/imports.cjs IMPORTS_SCRIPT)
file(READ tools/dev/check/clock.sh CLOCK_SCRIPT)
configure_file(tools/dev/check/clock_script.cc.in ${CMAKE_BINARY_DIR}/clock_script.cc @ONLY)
target_sources(grapevine_dev PRIVATE ${CMAKE_BINARY_DIR}/clock_script.cc)
include(${PROJECT_SOURCE_DIR}/cmake/GrapevineStarters.cmake)
# As of the last time that this ran; empty outside of a repository.
execute_process(COMMAND git -C ${PROJECT_SOURCE_DIR} rev-parse --short HEAD OUTPUT_VARIABLE commit
                OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
add_executable(grapevine tools/cli/main/main.cc)
target_link_libraries(grapevine PRIVATE grapevine_cli OpenSSL::Crypto)
target_compile_definitions(grapevine PRIVATE GRAPEVINE_VERSION="${PROJECT_VERSION}"
  GRAPEVINE_COMMIT="${commit}")
if(NOT GRAPEVINE_SANITIZE)  # Sanitizers bring their own allocator.
  find_library(JEMALLOC_LIBRARY jemalloc REQUIRED)
  target_link_libraries(grapevine PRIVATE ${JEMALLOC_LIBRARY})
endif()
target_link_options(grapevine PRIVATE -Wl,-z,relro,-z,now)
install(TARGETS grapevine COMPONENT program)
