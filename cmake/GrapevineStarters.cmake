# Puts the projects of `grapevine dev new` and the sources of their test libraries into the program: project/starter.h.
set(STARTER_FILES "")
# Adds the files below `from` that match the further arguments. Their paths in the project begin with `prefix`.
function(grapevine_starter_files language from prefix)
  set(from ${PROJECT_SOURCE_DIR}/${from})
  list(TRANSFORM ARGN PREPEND ${from}/)
  file(GLOB names CONFIGURE_DEPENDS RELATIVE ${from} ${ARGN})
  foreach(name ${names})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${from}/${name})
    file(READ ${from}/${name} text)
    string(REPLACE "=> ../../../packaging/go/" "=> ./third_party/" text "${text}")
    # A development network would compile a linked package with a tsconfig.json at each start.
    string(REPLACE "fabric/tsconfig.json" "fabric/tsconfig.build.json" path "${prefix}${name}")
    string(APPEND STARTER_FILES "      {\"${language}\", \"${path}\", R\"starter(${text})starter\"},\n")
  endforeach()
  set(STARTER_FILES "${STARTER_FILES}" PARENT_SCOPE)
endfunction()

foreach(language javascript typescript)
  grapevine_starter_files(${language} examples/starters/${language} "" README.md .gitignore .npmrc package.json
                          tsconfig.json *.js src/*.ts test/*.js test/*.ts test/*.json)
  grapevine_starter_files(${language} packaging/npm third_party/grapevine-fabric/ package.json tsconfig.json src/*.ts)
  grapevine_starter_files(${language} "" third_party/grapevine-fabric/ LICENSE)
endforeach()
grapevine_starter_files(go examples/starters/go "" README.md .gitignore go.mod go.sum *.go)
grapevine_starter_files(go packaging/go/grapevinetest third_party/grapevinetest/ go.mod go.sum *.go)
grapevine_starter_files(go "" third_party/grapevinetest/ LICENSE)
configure_file(${CMAKE_CURRENT_LIST_DIR}/starter_files.cc.in ${CMAKE_BINARY_DIR}/starter_files.cc @ONLY)
target_sources(grapevine_project PRIVATE ${CMAKE_BINARY_DIR}/starter_files.cc)
