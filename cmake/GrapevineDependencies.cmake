# What the libraries stand on; GrapevineConfig.cmake.in names the same for programs that link them.
include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <expected>
  #include <functional>
  int main() { return *std::expected<int, int>() + !std::move_only_function<void()>(); }" GRAPEVINE_HAS_CXX23)
if(NOT GRAPEVINE_HAS_CXX23)
  unset(GRAPEVINE_HAS_CXX23 CACHE)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} lacks std::expected or std::move_only_function. Use g++ 12, or clang 19 "
                      "with libstdc++ 12, or later ones. GRAPEVINE_TOOLCHAIN=conda scripts/demo.sh installs a compiler.")
endif()
find_package(Threads REQUIRED)
# Protobuf 22 and later need Abseil, which only their own package names. Debian's older Protobuf has no such package.
set(GRAPEVINE_PROTOBUF_MODE CONFIG)
find_package(Protobuf QUIET CONFIG)
if(NOT Protobuf_FOUND)
  set(GRAPEVINE_PROTOBUF_MODE MODULE)
  find_package(Protobuf REQUIRED MODULE)
endif()
if(Protobuf_VERSION VERSION_GREATER_EQUAL 22)
  # Recent versions mark the result of parsing as [[nodiscard]], also for bytes that have been validated before.
  add_compile_options(-Wno-unused-result)
endif()
find_package(OpenSSL REQUIRED)
find_package(fmt REQUIRED)
find_package(PkgConfig REQUIRED)
pkg_check_modules(GMP REQUIRED IMPORTED_TARGET gmp)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
find_package(yaml-cpp REQUIRED)
set(GRAPEVINE_YAML yaml-cpp)
if(TARGET yaml-cpp::yaml-cpp)  # Version 0.8 renamed the target.
  set(GRAPEVINE_YAML yaml-cpp::yaml-cpp)
endif()
if(GRAPEVINE_GOSSIP_ONLY)
  return()
endif()

pkg_check_modules(MICROHTTPD REQUIRED IMPORTED_TARGET libmicrohttpd gnutls)
pkg_check_modules(P11KIT REQUIRED IMPORTED_TARGET p11-kit-1)
find_path(BEAST_INCLUDE_DIR boost/beast/http/basic_parser.hpp REQUIRED)
find_package(leveldb REQUIRED)
pkg_check_modules(ROCKSDB REQUIRED IMPORTED_TARGET rocksdb)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(ICU REQUIRED IMPORTED_TARGET icu-i18n icu-uc)
pkg_check_modules(PCRE2 REQUIRED IMPORTED_TARGET libpcre2-8)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
find_package(nlohmann_json REQUIRED)
if(PROJECT_IS_TOP_LEVEL)
  find_package(CLI11 REQUIRED)  # the command's
endif()
if(GRAPEVINE_STATIC_LIBRARIES)  # packaging/peer/make_root.sh names their packages
  set_property(TARGET PkgConfig::ROCKSDB PROPERTY INTERFACE_LINK_LIBRARIES -l:librocksdb.a snappy z bz2 lz4 zstd)
  set_property(TARGET PkgConfig::ICU PROPERTY INTERFACE_LINK_LIBRARIES -l:libicui18n.a icuuc)
endif()
