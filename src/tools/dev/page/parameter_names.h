// Finds the names of a contract's parameters in its sources, because the metadata of Go and JavaScript only numbers
// them. Any thread.
#pragma once

#include <string>

namespace grapevine::tools {

// Returns `metadata` with names such as "param0" and "arg0" replaced by those in the files below `folder`. A name stays
// if the sources lack it or disagree, and malformed metadata is returned as it is. It blocks on the disk.
std::string NameParameters(const std::string& metadata, const std::string& folder);

}  // namespace grapevine::tools
