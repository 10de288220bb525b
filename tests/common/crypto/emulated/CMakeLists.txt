# Runs the tests of P-256 on a second copy of src/common/crypto, whose lanes are emulated (lanes.cc). The copy gets a namespace
# of its own, because a joined build has the real one in the same object file as base.
file(GLOB sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/src/common/crypto/*.cc ${PROJECT_SOURCE_DIR}/tests/common/crypto/p256_*.cc)
list(FILTER sources EXCLUDE REGEX "/p256_lanes.cc$")
add_executable(emulated_lanes_test lanes.cc ${sources})
set_target_properties(emulated_lanes_test PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_compile_definitions(emulated_lanes_test PRIVATE GRAPEVINE_EMULATED_LANES crypto=emulated_crypto)
target_link_libraries(emulated_lanes_test PRIVATE grapevine_crypto grapevine_test_support OpenSSL::Crypto PkgConfig::GMP)
# The arithmetic needs the optimiser to be quick. Its vectors never leave the file, so their ABI does not matter.
set_source_files_properties(lanes.cc PROPERTIES COMPILE_OPTIONS "-O1;-Wno-psabi")
grapevine_add_test(crypto-emulated-lanes BUILD asan LABELS unit ENVIRONMENT GRAPEVINE_IFMA=1 GRAPEVINE_QUICK=1
  COMMAND emulated_lanes_test --gtest_brief=1)
