# The program of the archive (scripts/package.sh). It has the same objects as `grapevine`, and all libraries but glibc
# are linked into it. It links on Debian 12 only. OpenSSL is that of Debian 13, which the script unpacks into the folder
# `openssl` of the build; it serves objects that were compiled for an earlier OpenSSL 3.
grapevine_static_libraries(libraries libraries.txt)
list(TRANSFORM libraries REPLACE "^.*(/usr/lib/[^/]+/lib(crypto|ssl)\\.a)$" "${PROJECT_BINARY_DIR}/openssl\\1")
grapevine_static_program(grapevine_portable SOURCES glibc_2_34.cc p11_kit_modules.cc p11_kit_unused.cc LIBRARIES ${libraries})
target_include_directories(grapevine_portable SYSTEM PRIVATE ${P11KIT_INCLUDE_DIRS})
