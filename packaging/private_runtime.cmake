# The program needs the libstdc++ of its compiler, which is newer than Debian's. So it has a copy in lib/grapevine, both where it
# is built and where it is installed. Debian's C++ libraries and a token's module then use that copy too, because the loader
# takes one library for each name. Linking it statically beside those libraries would give the process two runtimes.
execute_process(COMMAND ${GRAPEVINE_COMPILER_COMMAND} -print-file-name=libstdc++.so
                OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
file(REAL_PATH "${runtime}" runtime)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/grapevine)
file(CREATE_LINK "${runtime}" ${PROJECT_BINARY_DIR}/lib/grapevine/libstdc++.so.6 SYMBOLIC)

# RPATH goes before LD_LIBRARY_PATH, which may lead to an older libstdc++; RUNPATH would go after it. Child processes inherit
# neither. The absolute folder serves a copy of the program, and one with file capabilities, for which the loader ignores $ORIGIN.
target_link_options(grapevine PRIVATE LINKER:--disable-new-dtags "LINKER:-rpath,$ORIGIN/../lib/grapevine"
                    "LINKER:-rpath,${CMAKE_INSTALL_PREFIX}/lib/grapevine")

install(FILES "${runtime}" DESTINATION lib/grapevine RENAME libstdc++.so.6 COMPONENT program)
install(CODE "set(copy \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/lib/grapevine/libstdc++.so.6\")
              file(RPATH_REMOVE FILE \"\${copy}\")
              execute_process(COMMAND \"${CMAKE_STRIP}\" --strip-unneeded \"\${copy}\" COMMAND_ERROR_IS_FATAL ANY)" COMPONENT program)
