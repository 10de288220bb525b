# The tests of each folder, and what they need. tests/support is shared by all of them.
find_package(GTest REQUIRED)

# Tests spend their time in the libraries, so their own code is compiled in the quickest way (CONTRIBUTING.md).
add_compile_options(-O0)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")  # Unoptimised, GCC 16 suspects temporaries that && or || may not construct.
  add_compile_options(-Wdangling-pointer=1)
endif()
if(GRAPEVINE_IS_HARDENED)  # Some releases of glibc warn of this macro without optimisation.
  add_compile_options(-Wp,-U_FORTIFY_SOURCE)
endif()
if(GRAPEVINE_SANITIZE MATCHES address AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  # These checks of every member access take most of the time that sanitizers add to compiling. The libraries keep them.
  add_compile_options(-fsanitize-address-outline-instrumentation -fno-sanitize=alignment,function,null,vptr)
endif()

file(GLOB support_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/support/*.cc)
list(REMOVE_ITEM support_sources ${CMAKE_CURRENT_SOURCE_DIR}/support/paths.cc)
add_library(grapevine_test_support STATIC ${support_sources})
target_link_libraries(grapevine_test_support PUBLIC grapevine_paths grapevine_base GTest::gtest GTest::gmock nlohmann_json::nlohmann_json
  PRIVATE OpenSSL::Crypto)

include(GrapevineTest)

# Tests and the golden programs read large recordings, so this one file is optimised.
add_library(grapevine_golden_folder OBJECT chain/validation/golden_folder.cc)
target_compile_options(grapevine_golden_folder PRIVATE -O1)
target_link_libraries(grapevine_golden_folder PUBLIC grapevine_validation nlohmann_json::nlohmann_json)
target_include_directories(grapevine_golden_folder PUBLIC ${GRAPEVINE_TEST_ROOTS})

# These folders test src/common.
grapevine_test(base BUILD basic DEPENDS base simulation LABELS unit)
grapevine_test(encoding BUILD basic DEPENDS encoding LABELS unit)
grapevine_test(wire BUILD basic DEPENDS wire crypto LABELS unit)
grapevine_test(crypto BUILD basic DEPENDS crypto LIBRARIES OpenSSL::Crypto LABELS unit)
if(crypto_command)
  grapevine_add_test(crypto-without-ifma BUILD asan COMMAND ${crypto_command} LABELS unit ENVIRONMENT GRAPEVINE_IFMA=0)
  add_subdirectory(common/crypto/emulated)
endif()
if(crypto_command AND NOT GRAPEVINE_SANITIZE)  # This test runs no code that a sanitizer could watch.
  set(crypto_library grapevine_crypto)
  if(GRAPEVINE_JOIN_LIBRARIES)  # The joined library would take minutes to disassemble.
    set(crypto_library crypto_alone)
    file(GLOB crypto_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/common/crypto/*.cc)
    add_library(crypto_alone STATIC ${crypto_sources})
    target_link_libraries(crypto_alone PRIVATE grapevine_crypto)
  endif()
  grapevine_add_test(crypto-symbols BUILD extended LABELS static PROPERTIES SKIP_RETURN_CODE 77
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/common/crypto/symbols_test.sh $<TARGET_FILE:${crypto_library}>)
endif()
grapevine_test(pairing BUILD basic DEPENDS pairing LIBRARIES PkgConfig::GMP LABELS unit)
grapevine_test(msp BUILD basic DEPENDS msp simulation testnet LIBRARIES OpenSSL::Crypto LABELS unit
  PART asan "GoX509Oracle.*" THREADED certificate_test.cc)

# These folders test src/chain.
grapevine_test(ledger BUILD basic DEPENDS ledger simulation runtime LABELS unit)
grapevine_test(state BUILD basic DEPENDS state simulation runtime LABELS unit)
grapevine_test(query BUILD basic DEPENDS query LABELS unit)
grapevine_test(validation BUILD basic DEPENDS validation simulation runtime testnet golden_folder
  SOURCES msp/certificate_maker.cc LIBRARIES OpenSSL::Crypto LABELS unit)
grapevine_test(committer BUILD asan DEPENDS committer simulation runtime testnet golden_folder LABELS unit)
grapevine_test(privatestore BUILD basic DEPENDS privatestore simulation testnet LABELS unit FEW_SEEDS)
add_executable(golden_chains chain/validation/program/golden_chains.cc)
target_link_libraries(golden_chains PRIVATE grapevine_golden_folder)
file(GLOB couchdb_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/chain/couchdb/answers/*.cc)
add_library(grapevine_couchdb_answers STATIC ${couchdb_sources})
target_link_libraries(grapevine_couchdb_answers PUBLIC grapevine_simulation grapevine_testnet PkgConfig::ARCHIVE nlohmann_json::nlohmann_json)
target_include_directories(grapevine_couchdb_answers PUBLIC ${GRAPEVINE_TEST_ROOTS})
add_executable(couchdb_answers chain/couchdb/program/couchdb_answers.cc execution/endorsement/recorded_channel.cc)
target_link_libraries(couchdb_answers PRIVATE grapevine_couchdb_answers)
if(asan IN_LIST GRAPEVINE_BUILDS)  # Otherwise all_tests would need that library.
  grapevine_test(couchdb BUILD asan DEPENDS couchdb_answers SOURCES endorsement/recorded_channel.cc LABELS unit)
endif()
if(couchdb_command)
  # The numbers are fixed, so that no rule begins to exclude more unnoticed.
  grapevine_add_test(couchdb_answers BUILD asan COMMAND couchdb_answers ${CMAKE_CURRENT_SOURCE_DIR}/data/couchdb LABELS unit
    PROPERTIES PASS_REGULAR_EXPRESSION ": 685 as recorded, 58 excluded, 0 different")
endif()

# These folders test src/gossip.
grapevine_test(comm BUILD basic DEPENDS comm simulation LABELS unit)
grapevine_test(spreading BUILD basic DEPENDS spreading simulation LABELS unit)
grapevine_test(membership BUILD basic DEPENDS membership simulation LABELS unit)
grapevine_test(channel BUILD basic DEPENDS channel simulation LABELS unit)
grapevine_test(privatedata BUILD basic DEPENDS privatedata simulation testnet LABELS unit FEW_SEEDS)
grapevine_test(statetransfer BUILD basic DEPENDS statetransfer simulation LABELS unit)
grapevine_test(election BUILD basic DEPENDS election simulation LABELS unit)
grapevine_test(scenarios BUILD extended DEPENDS simulation LABELS unit SHARDS 4
  PART basic "CitizenScenario.*:Promises.*:StalledWorkTest.*")
grapevine_test(transcripts BUILD basic DEPENDS simulation SOURCES msp/fixture_network.cc LABELS unit)

# These folders test src/execution.
grapevine_test(chaincode BUILD basic DEPENDS chaincode simulation LIBRARIES PkgConfig::ARCHIVE LABELS unit)
grapevine_test(endorsement BUILD basic DEPENDS endorsement node simulation runtime golden_folder LABELS unit)
set(replay_sources program/golden_endorsements.cc differences.cc played_chaincode.cc recorded_channel.cc
  recorded_family.cc recorded_network.cc recorded_peer.cc)
list(TRANSFORM replay_sources PREPEND execution/endorsement/)
add_executable(golden_endorsements ${replay_sources})
target_link_libraries(golden_endorsements PRIVATE grapevine_endorsement grapevine_node grapevine_simulation
  grapevine_runtime grapevine_golden_folder)

# These folders test src/platform.
grapevine_test(rpc BUILD asan DEPENDS rpc runtime simulation testnet SOURCES msp/certificate_maker.cc
  LIBRARIES PkgConfig::NGHTTP2 OpenSSL::SSL OpenSSL::Crypto LABELS loopback PART asan "Grpc/*")
if(rpc_command)
  grapevine_add_test(rpc-io-threads BUILD tsan LABELS loopback ENVIRONMENT GRAPEVINE_TEST_IO_THREADS=1
    COMMAND ${rpc_command} --gtest_filter=-*/cpp:Crossing*:*SessionTest.*:GoCertificates.*)
  add_subdirectory(oracles)
endif()
grapevine_test(os BUILD asan DEPENDS runtime simulation testnet LABELS loopback)
grapevine_test(http BUILD asan DEPENDS http LABELS loopback)
grapevine_test(database BUILD asan DEPENDS database simulation LIBRARIES leveldb::leveldb PkgConfig::ROCKSDB LABELS loopback)

# These folders test src/peer.
grapevine_test(webui BUILD basic DEPENDS webui LABELS unit)
grapevine_test(services BUILD basic DEPENDS services simulation runtime testnet golden_folder LABELS loopback
  THREADED loopback_test.cc)
grapevine_test(delivery BUILD basic DEPENDS delivery simulation LABELS unit)
grapevine_test(config BUILD basic DEPENDS config LABELS unit)
grapevine_test(node BUILD basic DEPENDS node simulation testnet golden_folder LIBRARIES PkgConfig::ARCHIVE LABELS unit)
grapevine_test(datafolder BUILD asan DEPENDS runtime simulation testnet LIBRARIES leveldb::leveldb LABELS loopback
  PART asan "GoLevelDbTest.*")
grapevine_test(launching BUILD asan DEPENDS runtime simulation testnet SOURCES msp/certificate_maker.cc rpc/stream_probe.cc
  LIBRARIES PkgConfig::ARCHIVE OpenSSL::Crypto LABELS loopback)
grapevine_test(operations BUILD asan DEPENDS runtime simulation LABELS loopback)
grapevine_test(embedding BUILD asan DEPENDS embedding runtime simulation testnet LABELS loopback)
grapevine_test(runtime BUILD asan DEPENDS runtime standalone simulation testnet
  SOURCES msp/certificate_maker.cc rpc/stream_probe.cc database/read_errors.cc privatedata/custody_model.cc
          privatedata/custody_sequences.cc
  LIBRARIES ${GRAPEVINE_YAML} leveldb::leveldb PkgConfig::ROCKSDB OpenSSL::Crypto LABELS loopback SHARDS 2
  PART asan "*.ASetMayBeAsLargeAsAMessage")
grapevine_test(token BUILD asan DEPENDS runtime testnet LABELS loopback)

# These folders test src/orderer.
grapevine_test(ordering BUILD asan DEPENDS ordering simulation testnet LABELS unit)
grapevine_test(standalone BUILD asan DEPENDS standalone simulation testnet SOURCES rpc/stream_probe.cc LABELS loopback)

# These folders test src/simulator.
grapevine_test(simulation BUILD basic DEPENDS simulation LABELS unit)
# The basic part of the swarm has the seeds 1 and 13, whose networks have applications.
grapevine_test(scenario BUILD asan DEPENDS scenario LABELS unit SHARDS 2 FEW_SEEDS
  PART basic "Part/SwarmTest.*/1:ScenarioApplications.AHung*:HistoryCheckTest.*")
grapevine_test(testnet BUILD asan DEPENDS testnet validation LIBRARIES OpenSSL::Crypto LABELS unit)

# These folders test src/tools.
if(TARGET grapevine)
  grapevine_test(ca BUILD extended DEPENDS ca simulation LIBRARIES OpenSSL::Crypto LABELS unit)
  grapevine_test(client BUILD extended DEPENDS client simulation LABELS unit)
  grapevine_test(admin BUILD extended DEPENDS admin simulation LABELS unit)
  grapevine_test(reconfig BUILD extended DEPENDS reconfig LABELS unit)
  grapevine_test(project BUILD extended DEPENDS cli LABELS loopback)
  grapevine_test(dev BUILD extended DEPENDS cli simulation LABELS loopback SHARDS 2)
  grapevine_test(deploy BUILD extended DEPENDS deploy LABELS unit)
  grapevine_test(cli BUILD extended DEPENDS cli simulation LABELS loopback SHARDS 2)
endif()
if(ca_command)
  add_executable(ca_answers tools/ca/program/ca_answers.cc tools/ca/recorded_client.cc)
  target_link_libraries(ca_answers PRIVATE grapevine_ca grapevine_testing OpenSSL::Crypto nlohmann_json::nlohmann_json)
  target_include_directories(ca_answers PRIVATE ${GRAPEVINE_TEST_ROOTS})
  grapevine_add_test(ca_answers BUILD extended COMMAND ca_answers ${CMAKE_CURRENT_SOURCE_DIR}/data/ca LABELS unit
    PROPERTIES PASS_REGULAR_EXPRESSION ": 129 as recorded, 0 without Fabric's flaw, 0 different")
endif()

if(NOT GRAPEVINE_SANITIZE)  # These tests run no code that a sanitizer could watch.
  # The linter checks the format of changed files.
  grapevine_test(style BUILD basic LABELS static PART sweeps SourceTree.IsFormatted)
  add_subdirectory(comparison)
  add_subdirectory(interop)
endif()

if(GRAPEVINE_JOIN_TESTS)
  grapevine_join_tests(gossip basic "comm|spreading|membership|channel|statetransfer|election|transcripts|scenarios|simulation")
  grapevine_join_tests(node basic "node|delivery|config|privatedata|privatestore|scenario")
  grapevine_join_tests(rest basic "[a-z]+")
  grapevine_join_tests(peer asan "[a-z]+")
  grapevine_join_tests(tools extended "[a-z]+")
endif()

# These folders test the program as a process.
if(TARGET grapevine)
  add_subdirectory(dev)
  add_subdirectory(peer_command)
  add_subdirectory(processes)
endif()
if(TARGET grapevine AND NOT GRAPEVINE_SANITIZE)
  add_subdirectory(npm)
  add_subdirectory(page)
endif()
