# A project that links Grapevine's gossip alone, in one of three ways:
#   cmake -B build                                      the installed package
#   cmake -B build -DGRAPEVINE_SOURCE=FOLDER            its sources, as a part of this project
#   cmake -B build -DGRAPEVINE_REPOSITORY=ADDRESS       its sources, fetched by git
cmake_minimum_required(VERSION 4.4)
project(GossipMember LANGUAGES CXX)

set(GRAPEVINE_GOSSIP_ONLY ON)  # RocksDB, ICU and the peer's other dependencies need not be installed.
if(GRAPEVINE_SOURCE)
  add_subdirectory(${GRAPEVINE_SOURCE} _deps/grapevine-build)
elseif(GRAPEVINE_REPOSITORY)
  include(FetchContent)
  FetchContent_Declare(grapevine GIT_REPOSITORY ${GRAPEVINE_REPOSITORY} GIT_TAG HEAD)  # Name a commit in your project.
  FetchContent_MakeAvailable(grapevine)
else()
  find_package(Grapevine REQUIRED)
endif()

add_executable(gossip_member main.cc)
target_link_libraries(gossip_member PRIVATE Grapevine::embedding)
