# How the folders of tests/ become programs and tests of ctest.
if(GRAPEVINE_JOIN_TESTS)
  add_executable(all_tests)
  target_link_libraries(all_tests PRIVATE grapevine_test_support)
  # The linker keeps the first copy of a template or inline function, so the optimised copies come before the tests' own.
  get_directory_property(libraries DIRECTORY ${PROJECT_SOURCE_DIR}/src BUILDSYSTEM_TARGETS)
  list(FILTER libraries INCLUDE REGEX "^grapevine_")
  list(REMOVE_ITEM libraries grapevine_proto)
  if(GRAPEVINE_COVERAGE)  # Here the instrumented copies must win, and libraries that no test uses are not built.
    list(TRANSFORM GRAPEVINE_COVERAGE PREPEND grapevine_ OUTPUT_VARIABLE libraries)
    target_link_libraries(all_tests PRIVATE "$<LINK_ONLY:${libraries}>")
  elseif(NOT GRAPEVINE_TEST_TOOLS)
    set(libraries grapevine_base)  # It has all joined units.
  endif()
  foreach(library ${libraries})
    target_link_options(all_tests PRIVATE $<TARGET_FILE:${library}>)
    add_dependencies(all_tests ${library})  # A link option alone does not make the linker wait for the file.
  endforeach()
endif()

# Every test runs through scripts/timed.sh, because ctest measures no CPU time. CMake keeps its own command as _add_test.
if(PROJECT_IS_TOP_LEVEL)
  function(add_test)
    cmake_parse_arguments(PARSE_ARGV 0 ARG "" "NAME" "COMMAND")
    list(GET ARG_COMMAND 0 program)
    if(TARGET ${program})
      string(REGEX REPLACE "^([^;]+)(.*)" "$<TARGET_FILE:\\1>\\2" ARG_COMMAND "${ARG_COMMAND}")
    endif()
    _add_test(NAME ${ARG_NAME} ${ARG_UNPARSED_ARGUMENTS} COMMAND ${PROJECT_SOURCE_DIR}/scripts/timed.sh ${ARG_NAME} ${ARG_COMMAND})
  endfunction()
endif()

# The folders in GRAPEVINE_EXTENDED_FOLDERS are left to the sanitizers as a whole.
set(GRAPEVINE_ALL_FOLDERS OFF)
if(GRAPEVINE_EXTENDED_TESTS AND NOT GRAPEVINE_LEAVE_TO_ASAN)
  set(GRAPEVINE_ALL_FOLDERS ON)
endif()

# grapevine_leave_to(PHASE TEST...): gives these tests the label left-to-PHASE. By it, scripts/test.sh spares other phases of
# .ci/run from repeating them.
function(grapevine_leave_to phase)
  foreach(test ${ARGN})
    if(TEST ${test})
      set_property(TEST ${test} APPEND PROPERTY LABELS left-to-${phase})
    endif()
  endforeach()
endfunction()

# grapevine_leave_to_asan(TEST... TARGETS ...): the preset asan runs these extended tests, so CI does not repeat them without
# sanitizers. TARGETS are what only they need.
function(grapevine_leave_to_asan)
  cmake_parse_arguments(ARG "" "" "TARGETS" ${ARGN})
  if(ARG_TARGETS AND GRAPEVINE_LEAVE_TO_ASAN)
    set_target_properties(${ARG_TARGETS} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  grapevine_leave_to(asan ${ARG_UNPARSED_ARGUMENTS})
endfunction()

# grapevine_extended(TEST... TARGETS ...): these tests are slow or need further programs, and run only with
# GRAPEVINE_EXTENDED_TESTS. TARGETS are what only they need.
function(grapevine_extended)
  cmake_parse_arguments(ARG "" "" "TARGETS" ${ARGN})
  if(ARG_TARGETS AND NOT GRAPEVINE_EXTENDED_TESTS)
    set_target_properties(${ARG_TARGETS} PROPERTIES EXCLUDE_FROM_ALL ON)
  endif()
  foreach(test ${ARG_UNPARSED_ARGUMENTS})
    if(TEST ${test})
      set_property(TEST ${test} APPEND PROPERTY LABELS extended)
      set_property(TEST ${test} PROPERTY DISABLED $<NOT:$<BOOL:${GRAPEVINE_EXTENDED_TESTS}>>)
    endif()
  endforeach()
endfunction()

# grapevine_test(NAME DEPENDS ... SOURCES ... LIBRARIES ... LABELS ... SHARDS N EXTENDED FILTER BASIC FILTER THREADED FILE
#                IO_THREADS FILTER)
#
# Makes the program NAME_test of tests/GROUP/NAME/*.cc, and the test NAME, or N tests NAME-1 ... that run side by side. SOURCES
# are files of other folders, without the group. With GRAPEVINE_JOIN_TESTS, ctest runs all_tests, and NAME_test is built only on request.
# The cases that match EXTENDED form the extended test NAME-extended. Those that match BASIC form the basic test NAME-basic,
# and all others are extended. FILE is the folder's only test with threads.
# ThreadSanitizer leaves out NAME-extended, so its cases must use threads in no other way than the remaining ones.
# The cases that match IO_THREADS run a second time, as the extended test NAME-io-threads, with GRAPEVINE_TEST_IO_THREADS set.
# A folder that matches GRAPEVINE_EXTENDED_FOLDERS is extended as a whole, and is not compiled for the basic tests.
function(grapevine_test name)
  cmake_parse_arguments(ARG "" "SHARDS;EXTENDED;BASIC;THREADED;IO_THREADS" "DEPENDS;SOURCES;LIBRARIES;LABELS" ${ARGN})
  if(GRAPEVINE_TEST_FOLDERS AND NOT name IN_LIST GRAPEVINE_TEST_FOLDERS)
    return()
  endif()
  # ThreadSanitizer finds nothing in tests that have neither sockets nor threads of their own.
  if(GRAPEVINE_SANITIZE STREQUAL "thread" AND NOT "loopback" IN_LIST ARG_LABELS AND NOT ARG_THREADED)
    return()
  endif()
  grapevine_locate(folder ${name} ${GRAPEVINE_TEST_ROOTS})
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/golden_folder.cc$")
  if(GRAPEVINE_SANITIZE STREQUAL "thread" AND ARG_THREADED)
    list(FILTER sources EXCLUDE REGEX "_test.cc$")
    list(APPEND ARG_SOURCES ${name}/${ARG_THREADED})
  endif()
  foreach(source ${ARG_SOURCES})
    grapevine_locate(path ${source} ${GRAPEVINE_TEST_ROOTS})
    list(APPEND sources ${path})
  endforeach()
  list(TRANSFORM ARG_DEPENDS REPLACE "^simulation$" testing)  # which brings simulation along
  list(TRANSFORM ARG_DEPENDS PREPEND grapevine_)
  if(GRAPEVINE_JOIN_TESTS)  # Folders that are left out count too, so that adding them changes no other unit's flags.
    target_link_libraries(all_tests PRIVATE ${ARG_DEPENDS} ${ARG_LIBRARIES})
  endif()
  if(NOT GRAPEVINE_ALL_FOLDERS AND name MATCHES "^(${GRAPEVINE_EXTENDED_FOLDERS})$")
    return()
  endif()
  add_executable(${name}_test ${sources})
  target_link_libraries(${name}_test PRIVATE ${ARG_DEPENDS} grapevine_test_support ${ARG_LIBRARIES})
  if(name STREQUAL GRAPEVINE_EDITED)
    set_target_properties(${name}_test PROPERTIES UNITY_BUILD OFF)
  endif()
  set(command ${name}_test --gtest_brief=1)
  if(GRAPEVINE_JOIN_TESTS)
    set_target_properties(${name}_test PROPERTIES EXCLUDE_FROM_ALL ON)
    set_property(DIRECTORY APPEND PROPERTY GRAPEVINE_TEST_SOURCES ${sources})
    set(command all_tests --folder=${name} --gtest_brief=1)
  endif()
  if(ARG_IO_THREADS)
    add_test(NAME ${name}-io-threads COMMAND ${command} --gtest_filter=${ARG_IO_THREADS})
    set_tests_properties(${name}-io-threads PROPERTIES LABELS "${ARG_LABELS}" ENVIRONMENT GRAPEVINE_TEST_IO_THREADS=1)
    grapevine_extended(${name}-io-threads)
  endif()
  if(ARG_EXTENDED AND NOT GRAPEVINE_SANITIZE STREQUAL "thread")
    add_test(NAME ${name}-extended COMMAND ${command} --gtest_filter=${ARG_EXTENDED})
    set_tests_properties(${name}-extended PROPERTIES LABELS "${ARG_LABELS}")
    grapevine_extended(${name}-extended)
  endif()
  if(ARG_EXTENDED)
    list(APPEND command --gtest_filter=-${ARG_EXTENDED})
  endif()
  if(ARG_BASIC)
    add_test(NAME ${name}-basic COMMAND ${command} --gtest_filter=${ARG_BASIC})
    set_tests_properties(${name}-basic PROPERTIES LABELS "${ARG_LABELS}" FAIL_REGULAR_EXPRESSION " 0 tests from")
    list(APPEND command --gtest_filter=-${ARG_BASIC})
  endif()
  if(ARG_SHARDS)
    set(tests "")
    foreach(number RANGE 1 ${ARG_SHARDS})
      math(EXPR index "${number} - 1")
      add_test(NAME ${name}-${number} COMMAND ${command})
      set_tests_properties(${name}-${number} PROPERTIES COST 10
        ENVIRONMENT "GTEST_TOTAL_SHARDS=${ARG_SHARDS};GTEST_SHARD_INDEX=${index}")
      list(APPEND tests ${name}-${number})
    endforeach()
  else()
    add_test(NAME ${name} COMMAND ${command})
    set(tests ${name})
  endif()
  set_tests_properties(${tests} PROPERTIES LABELS "${ARG_LABELS}")
  if(ARG_BASIC OR name MATCHES "^(${GRAPEVINE_EXTENDED_FOLDERS})$")
    grapevine_extended(${tests})
  endif()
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
  if(sources)
    grapevine_unit(all_tests ${unit} ${sources})
  endif()
endfunction()
