# How the folders of tests/ become programs and tests of ctest.
#
# Each test names the one build in which CI runs it: basic, extended, asan, tsan or sweeps. That name is also its label.
# The sanitizers also repeat the basic tests of the peer, and ThreadSanitizer those of asan. GRAPEVINE_BUILDS lists the
# builds whose tests this configuration has.
set(GRAPEVINE_ALL_BUILDS basic extended asan tsan sweeps)
if(GRAPEVINE_CI_BUILD STREQUAL "tsan")
  set(GRAPEVINE_BUILDS basic asan tsan)
elseif(GRAPEVINE_CI_BUILD)
  set(GRAPEVINE_BUILDS basic ${GRAPEVINE_CI_BUILD})
elseif(GRAPEVINE_EXTENDED_TESTS)
  set(GRAPEVINE_BUILDS ${GRAPEVINE_ALL_BUILDS})
else()
  set(GRAPEVINE_BUILDS basic)
endif()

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
  endif()
  foreach(library ${libraries})
    target_link_options(all_tests PRIVATE $<TARGET_FILE:${library}>)
    add_dependencies(all_tests ${library})  # A link option alone does not make the linker wait for the file.
  endforeach()
endif()

# grapevine_add_test(NAME BUILD NAME COMMAND ... LABELS ... ENVIRONMENT ... PROPERTIES ...)
#
# Declares a test of ctest, if this configuration has the tests of its build. The programs that the command names, first or
# by $<TARGET_FILE:...>, are then built by default. It runs through scripts/timed.sh, because ctest measures no CPU time.
function(grapevine_add_test name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "BUILD" "COMMAND;LABELS;ENVIRONMENT;PROPERTIES")
  if(NOT ARG_BUILD IN_LIST GRAPEVINE_ALL_BUILDS)
    message(FATAL_ERROR "The test ${name} must name its BUILD, which is one of: ${GRAPEVINE_ALL_BUILDS}")
  elseif(NOT ARG_BUILD IN_LIST GRAPEVINE_BUILDS)
    return()
  endif()
  list(GET ARG_COMMAND 0 program)
  if(TARGET ${program})
    string(REGEX REPLACE "^([^;]+)(.*)" "$<TARGET_FILE:\\1>\\2" ARG_COMMAND "${ARG_COMMAND}")
  endif()
  foreach(word IN LISTS ARG_COMMAND)
    if(word MATCHES "^\\$<TARGET_FILE:(.+)>$")
      add_dependencies(test_programs ${CMAKE_MATCH_1})
    endif()
  endforeach()
  add_test(NAME ${name} COMMAND ${PROJECT_SOURCE_DIR}/scripts/timed.sh ${name} ${ARG_COMMAND})
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_BUILD};${ARG_LABELS}" ENVIRONMENT "${ARG_ENVIRONMENT}" ${ARG_PROPERTIES})
endfunction()

# grapevine_test(NAME BUILD NAME DEPENDS ... SOURCES ... LIBRARIES ... LABELS ... SHARDS N PART BUILD FILTER THREADED FILE
#                FEW_SEEDS)
#
# Makes the program NAME_test of tests/GROUP/NAME/*.cc, and the test NAME, or N tests NAME-1 ... that run side by side. SOURCES
# are files of other folders, without the group. With GRAPEVINE_JOIN_TESTS, ctest runs all_tests, and NAME_test is built only on request.
# The cases that match the filter of PART form a test of their own in that build, called NAME-basic or NAME-extended.
# ThreadSanitizer leaves out NAME-extended, so its cases must use threads in no other way than the remaining ones.
# FILE is the folder's only test with threads. FEW_SEEDS limits the seeds where the libraries are not optimised.
# The variable NAME_command gets the command that runs the folder, if this configuration compiles it.
function(grapevine_test name)
  cmake_parse_arguments(ARG "FEW_SEEDS" "BUILD;SHARDS;THREADED" "DEPENDS;SOURCES;LIBRARIES;LABELS;PART" ${ARGN})
  list(POP_FRONT ARG_PART part_build part_filter)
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
  set(first_build ${ARG_BUILD})  # This build is the first that compiles the folder.
  if(part_build STREQUAL "basic")
    set(first_build basic)
  endif()
  if(first_build IN_LIST GRAPEVINE_ALL_BUILDS AND NOT first_build IN_LIST GRAPEVINE_BUILDS)
    return()
  endif()

  add_executable(${name}_test ${sources})
  target_link_libraries(${name}_test PRIVATE ${ARG_DEPENDS} grapevine_test_support ${ARG_LIBRARIES})
  if(name STREQUAL GRAPEVINE_EDITED)
    set_target_properties(${name}_test PROPERTIES UNITY_BUILD OFF)
  endif()
  set(command ${name}_test --gtest_brief=1)
  if(GRAPEVINE_JOIN_TESTS)
    set_property(DIRECTORY APPEND PROPERTY GRAPEVINE_SOURCES_OF_${first_build} ${sources})
    set(command all_tests --folder=${name} --gtest_brief=1)
  endif()
  set(${name}_command ${command} PARENT_SCOPE)

  set(environment "")
  if(ARG_FEW_SEEDS AND GRAPEVINE_JOIN_LIBRARIES AND NOT GRAPEVINE_SANITIZE)
    set(environment GRAPEVINE_MAX_SEEDS=20)
  endif()
  if(part_build STREQUAL "basic")
    grapevine_add_test(${name}-basic BUILD basic COMMAND ${command} --gtest_filter=${part_filter} LABELS ${ARG_LABELS}
                       ENVIRONMENT ${environment} PROPERTIES FAIL_REGULAR_EXPRESSION " 0 tests from")
  elseif(part_build AND NOT GRAPEVINE_SANITIZE STREQUAL "thread")
    grapevine_add_test(${name}-extended BUILD ${part_build} COMMAND ${command} --gtest_filter=${part_filter} LABELS ${ARG_LABELS}
                       PROPERTIES FAIL_REGULAR_EXPRESSION " 0 tests from")
  endif()
  if(part_build)
    list(APPEND command --gtest_filter=-${part_filter})
  endif()
  if(ARG_SHARDS)
    foreach(number RANGE 1 ${ARG_SHARDS})
      math(EXPR index "${number} - 1")
      grapevine_add_test(${name}-${number} BUILD ${ARG_BUILD} COMMAND ${command} LABELS ${ARG_LABELS} PROPERTIES COST 10
                         ENVIRONMENT GTEST_TOTAL_SHARDS=${ARG_SHARDS} GTEST_SHARD_INDEX=${index} ${environment})
    endforeach()
  else()
    grapevine_add_test(${name} BUILD ${ARG_BUILD} COMMAND ${command} LABELS ${ARG_LABELS} ENVIRONMENT ${environment})
  endif()
endfunction()

# grapevine_join_tests(UNIT BUILD FOLDERS): compiles, as one unit of all_tests, those sources of the build that are in no unit
# yet, and whose folders match the expression FOLDERS.
function(grapevine_join_tests unit build folders)
  get_directory_property(sources GRAPEVINE_SOURCES_OF_${build})
  get_directory_property(joined GRAPEVINE_JOINED_SOURCES)
  list(REMOVE_DUPLICATES sources)
  list(REMOVE_ITEM sources ${joined})
  list(FILTER sources INCLUDE REGEX "/(${folders})/[^/]+$")
  set_property(DIRECTORY APPEND PROPERTY GRAPEVINE_JOINED_SOURCES ${sources})
  if(sources)
    grapevine_unit(all_tests ${unit} ${sources})
  endif()
endfunction()
