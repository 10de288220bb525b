cmake_minimum_required(VERSION 3.25)
project(Grapevine VERSION 0.1.0 LANGUAGES CXX
        DESCRIPTION "A Hyperledger Fabric peer in C++")

option(GRAPEVINE_BUILD_TESTS "Build the test suite" ${PROJECT_IS_TOP_LEVEL})
option(GRAPEVINE_BUILD_BENCH "Build the benchmarks" OFF)
option(GRAPEVINE_BUILD_FUZZ "Build the fuzz targets (clang only)" OFF)
option(GRAPEVINE_STATIC_LIBRARIES "Link the large libraries of which little is used statically, for a small image" OFF)
option(GRAPEVINE_JOIN_ROOMS "Compile several rooms in one unit: half the work, but layers are not checked" OFF)
option(GRAPEVINE_JOIN_TESTS "Compile the tests in a few units of one program, all_tests" OFF)
set(GRAPEVINE_TESTS_FROM "" CACHE PATH "A finished build with joined tests, whose objects all_tests takes instead of compiling them")
set(GRAPEVINE_SANITIZE "" CACHE STRING "Value for -fsanitize=, for example address,undefined")

list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/cmake)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
if(PROJECT_IS_TOP_LEVEL)
  include(GrapevineDevelopment)
else()
  # Inside another project: the libraries alone, with that project's flags but without warnings about these sources, and
  # only those that it links.
  add_compile_options(-w)
  set_directory_properties(PROPERTIES EXCLUDE_FROM_ALL ON SYSTEM ON)
endif()
include(GrapevineDependencies)
include(GrapevineComponent)
include(GrapevineInstall)
include(GrapevineJoin)

# The rooms of the house, each linking only what stands above it (ARCHITECTURE.md, "Libraries").
add_subdirectory(src)

# Where tests and benchmarks find their data.
if(GRAPEVINE_BUILD_TESTS OR GRAPEVINE_BUILD_BENCH)
  add_library(grapevine_paths STATIC tests/support/paths.cc)
  target_include_directories(grapevine_paths PUBLIC tests)
  target_compile_definitions(grapevine_paths PRIVATE GRAPEVINE_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
    GRAPEVINE_BUILD_DIR="${PROJECT_BINARY_DIR}")
endif()
if(GRAPEVINE_BUILD_TESTS)
  enable_testing()
  add_subdirectory(tests)
endif()
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(examples EXCLUDE_FROM_ALL)
  add_subdirectory(packaging)
endif()
if(GRAPEVINE_BUILD_BENCH)
  add_subdirectory(bench)
endif()
if(GRAPEVINE_BUILD_FUZZ)
  add_subdirectory(fuzz)
endif()
