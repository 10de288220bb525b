# The program of the peer's image (scripts/image.sh). It contains the C++ runtime and the libraries of libraries.txt, as that of
# the archive does. The other libraries are written in C and stay shared, so that a token's module can use them too.
grapevine_static_libraries(libraries libraries.txt)
grapevine_static_program(grapevine_for_image LIBRARIES ${libraries} OpenSSL::SSL OpenSSL::Crypto PkgConfig::GMP PkgConfig::MICROHTTPD
  PkgConfig::NGHTTP2 PkgConfig::P11KIT PkgConfig::PCRE2 PkgConfig::ZLIB PkgConfig::ZSTD bz2 lz4)
