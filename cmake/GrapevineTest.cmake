# How the folders of tests/ become programs and tests of ctest.
if(GRAPEVINE_JOIN_TESTS)
  add_executable(all_tests)
  target_link_libraries(all_tests PRIVATE grapevine_test_support)
  # The linker keeps the first copy of a template or inline function, so the optimised copies come before the tests' own.
  target_link_options(all_tests PRIVATE $<TARGET_FILE:grapevine_base>)
endif()

# grapevine_test(NAME DEPENDS ... SOURCES ... LIBRARIES ... LABELS ... SHARDS N)
#
# Makes the program NAME_test of tests/NAME/*.cc, and the test NAME, or N tests NAME-1 ... that run side by side. SOURCES
# are files of other folders. With GRAPEVINE_JOIN_TESTS, ctest runs all_tests, and NAME_test is built only on request.
function(grapevine_test name)
  cmake_parse_arguments(ARG "" "" "DEPENDS;SOURCES;LIBRARIES;LABELS;SHARDS" ${ARGN})
  # Only those with sockets have more than one thread, so there is nothing for ThreadSanitizer to find in others.
  if(GRAPEVINE_SANITIZE STREQUAL "thread" AND NOT "loopback" IN_LIST ARG_LABELS)
    return()
  endif()
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${name}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/golden_folder.cc$")
  list(TRANSFORM ARG_SOURCES PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
  list(TRANSFORM ARG_DEPENDS REPLACE "^simulation$" testing)  # which brings simulation along
  list(TRANSFORM ARG_DEPENDS PREPEND grapevine_)
  add_executable(${name}_test ${sources} ${ARG_SOURCES})
  target_link_libraries(${name}_test PRIVATE ${ARG_DEPENDS} grapevine_test_support ${ARG_LIBRARIES})
  set(command ${name}_test --gtest_brief=1)
  if(GRAPEVINE_JOIN_TESTS)
    set_target_properties(${name}_test PROPERTIES EXCLUDE_FROM_ALL ON)
    target_link_libraries(all_tests PRIVATE ${ARG_DEPENDS} ${ARG_LIBRARIES})
    set_property(DIRECTORY APPEND PROPERTY GRAPEVINE_TEST_SOURCES ${sources} ${ARG_SOURCES})
    set(command all_tests --folder=${name} --gtest_brief=1)
  endif()
  if(NOT ARG_SHARDS)
    add_test(NAME ${name} COMMAND ${command})
    set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}")
    return()
  endif()
  math(EXPR last "${ARG_SHARDS} - 1")
  foreach(index RANGE ${last})
    math(EXPR number "${index} + 1")
    add_test(NAME ${name}-${number} COMMAND ${command})
    set_tests_properties(${name}-${number} PROPERTIES LABELS "${ARG_LABELS}" COST 10
      ENVIRONMENT "GTEST_TOTAL_SHARDS=${ARG_SHARDS};GTEST_SHARD_INDEX=${index}")
  endforeach()
endfunction()

# grapevine_join_tests(UNIT FOLDERS): compiles the sources of the folders that match the expression FOLDERS, and are in no
# unit yet, as one unit of all_tests.
function(grapevine_join_tests unit folders)
  get_directory_property(left GRAPEVINE_TEST_SOURCES)
  list(REMOVE_DUPLICATES left)
  set(sources ${left})
  list(FILTER sources INCLUDE REGEX "/(${folders})/[^/]+$")
  list(FILTER left EXCLUDE REGEX "/(${folders})/[^/]+$")
  set_directory_properties(PROPERTIES GRAPEVINE_TEST_SOURCES "${left}")
  if(GRAPEVINE_TESTS_FROM)
    target_sources(all_tests PRIVATE ${GRAPEVINE_TESTS_FROM}/tests/CMakeFiles/all_tests.dir/joined/${unit}.cc.o)
    set_target_properties(all_tests PROPERTIES LINKER_LANGUAGE CXX)
  elseif(sources)
    grapevine_unit(all_tests ${unit} ${sources})
  endif()
endfunction()
