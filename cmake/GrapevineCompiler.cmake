# Requires the standard library of GCC 16, and makes clang use it (docs/reference/building.md#versions).

# By itself, clang takes the library of the distribution's GCC, and not that of the g++ on the PATH.
# arm64_toolchain.cmake names the library for its processor itself.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND NOT CMAKE_CROSSCOMPILING)
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  cmake_path(NORMAL_PATH gcc_folder)
  string(APPEND CMAKE_CXX_FLAGS " \"--gcc-install-dir=${gcc_folder}\"")
endif()

# This is the compiler with the options that choose its processor and its libraries, for commands that call it directly.
separate_arguments(GRAPEVINE_COMPILER_COMMAND UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
list(PREPEND GRAPEVINE_COMPILER_COMMAND ${CMAKE_CXX_COMPILER})
if(CMAKE_SYSROOT)
  list(APPEND GRAPEVINE_COMPILER_COMMAND --sysroot=${CMAKE_SYSROOT})
endif()

include(CheckCXXSourceCompiles)
check_cxx_source_compiles("#include <expected>
  static_assert(_GLIBCXX_RELEASE >= 16);
  int main() { return *std::expected<int, int>(); }" GRAPEVINE_HAS_GCC_16)
if(NOT GRAPEVINE_HAS_GCC_16)
  unset(GRAPEVINE_HAS_GCC_16 CACHE)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} lacks the standard library of GCC 16. Use g++ 16, or clang 22 with that "
                      "library, or later ones. GRAPEVINE_TOOLCHAIN=conda scripts/demo.sh installs a compiler.")
endif()

# conda-forge configures its GCC for glibc 2.17. A timed wait of a condition variable would then follow the wall clock, and
# last longer when that is set back. Grapevine needs glibc 2.34, which can wait by the monotonic clock.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)
