# A project of its own that links Grapevine in one of three ways:
#   cmake -B build                                      what is installed (package libgrapevine-dev, or cmake --install)
#   cmake -B build -DGRAPEVINE_SOURCE=FOLDER            its sources as a part of this project
#   cmake -B build -DGRAPEVINE_REPOSITORY=ADDRESS       the same, fetched by git
# and without CMake: c++ main.cc $(pkg-config --cflags --libs grapevine)
cmake_minimum_required(VERSION 4.4)
project(HashFile LANGUAGES CXX)

if(GRAPEVINE_SOURCE)
  add_subdirectory(${GRAPEVINE_SOURCE} _deps/grapevine-build)
elseif(GRAPEVINE_REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(grapevine GIT_REPOSITORY ${GRAPEVINE_REPOSITORY} GIT_TAG HEAD)  # better a commit
  FetchContent_MakeAvailable(grapevine)
else()
  find_package(Grapevine REQUIRED)
endif()

add_executable(hash_file main.cc)
target_link_libraries(hash_file PRIVATE Grapevine::crypto)
