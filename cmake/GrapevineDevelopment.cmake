# Compiler, linker and warnings for who works on Grapevine itself, the same for every target.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

# Without a preset or a build type, the program is built as a release is.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
  set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
endif()
set(CMAKE_UNITY_BUILD ON CACHE BOOL "Compile the files of a library as one unit")
set(CMAKE_UNITY_BUILD_BATCH_SIZE 0 CACHE STRING "The number of files in a unit; 0 means all")

find_program(CCACHE ccache)
if(CCACHE)
  # Paths below the source folder are hashed relative to it, so that builds in several folders share results. Huge
  # pages spare the compiler most of its page faults, and larger caches in malloc a tenth of its time.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
      GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.tcache_count=60000:glibc.malloc.top_pad=0x4000000
      CCACHE_SLOPPINESS=time_macros,include_file_mtime,include_file_ctime ${CCACHE})
  if(CMAKE_CXX_FLAGS_DEBUG MATCHES "-g$" AND CMAKE_BUILD_TYPE STREQUAL "Debug")  # A debugger must not be sent to another checkout.
    list(REMOVE_ITEM CMAKE_CXX_COMPILER_LAUNCHER CCACHE_NOHASHDIR=1)
  endif()
endif()

if(CMAKE_UNITY_BUILD)  # Large units need much memory, so no more are compiled at a time than fit into it.
  set(megabytes_of_compiler 2500)
  if(GRAPEVINE_SANITIZE)
    set(megabytes_of_compiler 6500)
  endif()
  cmake_host_system_information(RESULT free_megabytes QUERY AVAILABLE_PHYSICAL_MEMORY)
  math(EXPR compilers "${free_megabytes} / ${megabytes_of_compiler}")
  if(compilers LESS 1)
    set(compilers 1)
  endif()
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS compilers=${compilers})
  set(CMAKE_JOB_POOL_COMPILE compilers)
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
                    -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # GCC reports false positives of these in its own library when inlining.
  add_compile_options(-Wno-restrict -Wno-maybe-uninitialized -Wno-stringop-overflow -Wno-array-bounds)
  # It takes every returned reference for one to a temporary argument, such as the key of a look-up.
  add_compile_options(-Wno-dangling-reference)
  # In a unity build it takes every type of an anonymous namespace in a .cc for one in a header.
  add_compile_options($<$<BOOL:${CMAKE_UNITY_BUILD}>:-Wno-subobject-linkage>)
endif()
include(${CMAKE_CURRENT_LIST_DIR}/GrapevineHardening.cmake)
if(GRAPEVINE_SANITIZE)
  add_compile_options(-fsanitize=${GRAPEVINE_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${GRAPEVINE_SANITIZE})
endif()
if(GRAPEVINE_SANITIZE MATCHES thread)
  # With this macro, Protobuf's maps get another layout than they have in Debian's library.
  add_compile_options(-U__SANITIZE_THREAD__)
endif()
if(GRAPEVINE_SANITIZE MATCHES undefined AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_GENERATOR STREQUAL "Ninja")
  # Ninja compiles in the build folder, so the path can be the same in every checkout. ccache 4.7 notices a change of
  # the list only under this older name of the option.
  configure_file(${CMAKE_CURRENT_LIST_DIR}/ubsan_ignorelist.txt ubsan_ignorelist.txt COPYONLY)
  add_compile_options(-fsanitize-blacklist=ubsan_ignorelist.txt)
endif()
if(GRAPEVINE_BUILD_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

find_program(MOLD mold)
if(MOLD)
  add_link_options(-fuse-ld=mold)
  # Debian 13's mold cannot read the linker script by which GCC 16 adds libatomic. Grapevine does not need that library.
  add_link_options($<$<CXX_COMPILER_ID:GNU>:-fno-link-libatomic>)
endif()
