# Requires the standard library of GCC 16, and makes clang use it (docs/reference/building.md#versions).
option(GRAPEVINE_FOR_DEBIAN "Accept Debian's own g++, for packages that must run with Debian's libstdc++" OFF)
if(GRAPEVINE_FOR_DEBIAN)
  return()
endif()

# By itself, clang takes the library of the distribution's GCC, and not that of the g++ on the PATH.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  cmake_path(NORMAL_PATH gcc_folder)
  string(APPEND CMAKE_CXX_FLAGS " \"--gcc-install-dir=${gcc_folder}\"")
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
