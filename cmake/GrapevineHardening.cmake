# The compiler's checks for every optimised build without sanitizers, and so for all packages
# (docs/reference/building.md#what-a-package-contains). packaging/check_hardening.sh reads them from the program.
option(GRAPEVINE_HARDEN "Add the compiler's checks to optimised builds" ON)
string(TOUPPER "${CMAKE_BUILD_TYPE}" build_type)
if(NOT GRAPEVINE_HARDEN OR GRAPEVINE_SANITIZE OR NOT CMAKE_CXX_FLAGS_${build_type} MATCHES "-O[23s]")
  return()
endif()
set(GRAPEVINE_IS_HARDENED ON)

add_compile_options(-fstack-protector-strong -fstack-clash-protection -D_GLIBCXX_ASSERTIONS -frecord-gcc-switches)
# Some compilers define this macro themselves.
add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "aarch64|arm64")
  add_compile_options(-mbranch-protection=standard)
endif()
