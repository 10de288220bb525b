# The rooms (ARCHITECTURE.md) and which ones each may use.
grapevine_component(base LIBRARIES fmt::fmt PRIVATE_LIBRARIES yaml-cpp)
grapevine_component(view DEPENDS base PRIVATE_LIBRARIES nlohmann_json::nlohmann_json)
include(${PROJECT_SOURCE_DIR}/cmake/GrapevinePage.cmake)
grapevine_component(wire DEPENDS base LIBRARIES protobuf::libprotobuf)
include(${PROJECT_SOURCE_DIR}/cmake/GrapevineProto.cmake)
grapevine_component(crypto DEPENDS base PRIVATE_LIBRARIES OpenSSL::Crypto PkgConfig::GMP)
grapevine_component(msp DEPENDS wire crypto PRIVATE_LIBRARIES OpenSSL::Crypto yaml-cpp)
grapevine_component(ledger DEPENDS msp)
grapevine_component(comm DEPENDS wire msp)
grapevine_component(gossip DEPENDS comm)
grapevine_component(membership DEPENDS gossip)
grapevine_component(channel DEPENDS membership ledger)
grapevine_component(statetransfer DEPENDS channel)
grapevine_component(election DEPENDS channel)
grapevine_component(delivery DEPENDS ledger PRIVATE_LIBRARIES protobuf::libprotobuf)
grapevine_component(ordering DEPENDS delivery PRIVATE_LIBRARIES nlohmann_json::nlohmann_json)
grapevine_component(state DEPENDS ledger)
grapevine_component(query DEPENDS state PRIVATE_LIBRARIES PkgConfig::ICU PkgConfig::PCRE2 PkgConfig::ZLIB OpenSSL::Crypto)
grapevine_component(validation DEPENDS state)
grapevine_component(chaincode DEPENDS validation PRIVATE_LIBRARIES nlohmann_json::nlohmann_json PkgConfig::ARCHIVE)
grapevine_component(follower DEPENDS validation query PRIVATE_LIBRARIES nlohmann_json::nlohmann_json)
grapevine_component(endorsement DEPENDS chaincode query follower)
grapevine_component(privatedata DEPENDS statetransfer follower)
grapevine_component(services DEPENDS delivery endorsement PRIVATE_LIBRARIES nlohmann_json::nlohmann_json)
grapevine_component(config DEPENDS statetransfer election delivery PRIVATE_LIBRARIES yaml-cpp)
grapevine_component(node DEPENDS config privatedata services follower)
grapevine_component(rpc DEPENDS base PRIVATE_LIBRARIES PkgConfig::NGHTTP2 OpenSSL::SSL OpenSSL::Crypto)
grapevine_component(runtime DEPENDS node ordering rpc view LIBRARIES Threads::Threads PRIVATE_LIBRARIES leveldb::leveldb
  PkgConfig::ROCKSDB PkgConfig::MICROHTTPD PkgConfig::P11KIT PkgConfig::ARCHIVE http_parser
  nlohmann_json::nlohmann_json OpenSSL::Crypto)
grapevine_component(simulation DEPENDS node ordering)
grapevine_component(testnet DEPENDS wire crypto PRIVATE_LIBRARIES OpenSSL::Crypto)
grapevine_component(scenario DEPENDS simulation view testnet PRIVATE_LIBRARIES yaml-cpp)
include(${PROJECT_SOURCE_DIR}/cmake/GrapevineScenarios.cmake)
add_subdirectory(${PROJECT_SOURCE_DIR}/testing ${PROJECT_BINARY_DIR}/testing)

if(PROJECT_IS_TOP_LEVEL)
  grapevine_component(app DEPENDS runtime scenario testnet validation LIBRARIES CLI11::CLI11 nlohmann_json::nlohmann_json
    PRIVATE_LIBRARIES yaml-cpp)
  # The builder of development networks is a text in the program.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS app/dev/builder.sh)
  file(READ app/dev/builder.sh BUILDER_SCRIPT)
  configure_file(app/dev/builder_script.cc.in ${CMAKE_BINARY_DIR}/builder_script.cc @ONLY)
  target_sources(grapevine_app PRIVATE ${CMAKE_BINARY_DIR}/builder_script.cc)
  # Commands share CLI11, which takes longest to compile, and reports share JSON: two units take half the time of four.
  # Each subfolder is a unit of its own.
  grapevine_sources(app app_sources)
  foreach(source ${app_sources})
    set(group reports)
    if(source MATCHES "/app/([a-z]+)/[^/]+$")
      set(group ${CMAKE_MATCH_1})
    elseif(source MATCHES "command[^/]*$")
      set(group commands)
    endif()
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
  set_target_properties(grapevine_app PROPERTIES UNITY_BUILD_MODE GROUP)
  # As of the last time that this ran; empty outside of a repository.
  execute_process(COMMAND git -C ${PROJECT_SOURCE_DIR} rev-parse --short HEAD OUTPUT_VARIABLE commit
                  OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  add_executable(grapevine app/main/main.cc app/main/heaps.cc)
  target_link_libraries(grapevine PRIVATE grapevine_app)
  target_compile_definitions(grapevine PRIVATE GRAPEVINE_VERSION="${PROJECT_VERSION}"
    GRAPEVINE_COMMIT="${commit}" $<$<BOOL:${GRAPEVINE_SANITIZE}>:GRAPEVINE_SANITIZED>)
  target_link_options(grapevine PRIVATE -Wl,-z,relro,-z,now)
  if(GRAPEVINE_JOIN_ROOMS)  # units of about equal length
    # Each takes 2 GB: no more at a time than there is memory for.
    cmake_host_system_information(RESULT free_megabytes QUERY AVAILABLE_PHYSICAL_MEMORY)
    math(EXPR compilers "${free_megabytes} / 2500 + 1")
    set_property(GLOBAL APPEND PROPERTY JOB_POOLS joined=${compilers})
    set_target_properties(grapevine PROPERTIES UNITY_BUILD OFF JOB_POOL_COMPILE joined)
    target_link_libraries(grapevine PRIVATE PkgConfig::P11KIT)  # its headers are in a folder of their own
    grapevine_join(grapevine base crypto msp comm gossip membership channel ledger statetransfer election delivery config)
    grapevine_join(grapevine state query validation chaincode endorsement follower privatedata)
    grapevine_join(grapevine services node rpc runtime)
    grapevine_join(grapevine ordering simulation view testnet scenario)
    grapevine_join(grapevine wire app)
  endif()
  install(TARGETS grapevine COMPONENT program)
  grapevine_install(base view wire crypto msp comm gossip membership channel ledger state query validation chaincode
                    follower endorsement services statetransfer privatedata election delivery ordering config node
                    simulation testing rpc runtime)
endif()
