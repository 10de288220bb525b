// Where the project's own files lie. Only paths.cc is compiled with them, so that clones in several folders share
// compiled objects.
#pragma once

#include <filesystem>

namespace grapevine::testing {

std::filesystem::path SourceFolder();
std::filesystem::path BuildFolder();
std::filesystem::path TestData();  // tests/data

}  // namespace grapevine::testing
