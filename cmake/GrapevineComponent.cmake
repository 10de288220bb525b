# The libraries of src, and their tests, lie in one folder for each group (ARCHITECTURE.md). An include does not name the
# group, so each of these folders is a root for includes.
set(GRAPEVINE_GROUPS common chain gossip execution platform peer orderer simulator tools)
list(TRANSFORM GRAPEVINE_GROUPS PREPEND ${PROJECT_SOURCE_DIR}/src/ OUTPUT_VARIABLE GRAPEVINE_SOURCE_ROOTS)
list(TRANSFORM GRAPEVINE_GROUPS PREPEND ${PROJECT_SOURCE_DIR}/tests/ OUTPUT_VARIABLE GRAPEVINE_TEST_ROOTS)
list(APPEND GRAPEVINE_TEST_ROOTS ${PROJECT_SOURCE_DIR}/tests)

# grapevine_locate(VARIABLE NAME ROOT...): the path of a file or folder, below the first of the roots that has it.
function(grapevine_locate variable name)
  foreach(root ${ARGN})
    if(EXISTS ${root}/${name})
      set(${variable} ${root}/${name} PARENT_SCOPE)
      return()
    endif()
  endforeach()
  message(FATAL_ERROR "${name} is in none of these folders: ${ARGN}")
endfunction()

# grapevine_sources(NAME VARIABLE): the sources of a component: its folder and its subfolders.
function(grapevine_sources name variable)
  grapevine_locate(folder ${name} ${GRAPEVINE_SOURCE_ROOTS})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*.cc)
  list(FILTER sources EXCLUDE REGEX "/cli/main/[^/]+$")
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# grapevine_component(NAME DEPENDS ... LIBRARIES ... PRIVATE_LIBRARIES ...)
#
# One folder src/GROUP/NAME = one static library grapevine_NAME. DEPENDS names other components: a component can only
# include what it links, so an include that the architecture forbids does not build.
# Programs link it as Grapevine::NAME, whether they contain this project or find it installed.
# The public include root is generated per component: build/include/NAME-library/NAME -> src/GROUP/NAME.
function(grapevine_component name)
  cmake_parse_arguments(ARG "" "" "DEPENDS;LIBRARIES;PRIVATE_LIBRARIES" ${ARGN})
  grapevine_sources(${name} sources)
  set(include_root ${PROJECT_BINARY_DIR}/include/${name}-library)
  file(MAKE_DIRECTORY ${include_root})
  grapevine_locate(folder ${name} ${GRAPEVINE_SOURCE_ROOTS})
  file(CREATE_LINK ${folder} ${include_root}/${name} SYMBOLIC)

  set(kind PUBLIC)
  if(sources OR name STREQUAL "wire")
    add_library(grapevine_${name} STATIC ${sources})
  else()
    add_library(grapevine_${name} INTERFACE)
    set(kind INTERFACE)
  endif()
  if(name STREQUAL GRAPEVINE_EDITED)
    set_target_properties(grapevine_${name} PROPERTIES UNITY_BUILD OFF)
  endif()
  add_library(Grapevine::${name} ALIAS grapevine_${name})
  target_compile_features(grapevine_${name} ${kind} cxx_std_23)
  target_include_directories(grapevine_${name} ${kind} $<BUILD_INTERFACE:${include_root}>)
  if(name IN_LIST GRAPEVINE_COVERAGE)  # Naming the folder keeps ccache from returning the paths of another checkout.
    target_compile_options(grapevine_${name} PRIVATE -fprofile-instr-generate -fcoverage-mapping
                           -fcoverage-compilation-dir=${PROJECT_BINARY_DIR})
    target_link_options(grapevine_${name} INTERFACE -fprofile-instr-generate)
  endif()
  foreach(dependency ${ARG_DEPENDS})
    target_link_libraries(grapevine_${name} ${kind} grapevine_${dependency})
  endforeach()
  target_link_libraries(grapevine_${name} ${kind} ${ARG_LIBRARIES})
  if(ARG_PRIVATE_LIBRARIES AND NOT kind STREQUAL "INTERFACE")
    target_link_libraries(grapevine_${name} PRIVATE ${ARG_PRIVATE_LIBRARIES})
  endif()
endfunction()
