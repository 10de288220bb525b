// The folders of a project that have a chaincode. Pure functions.
#pragma once

#include <set>
#include <string>

#include "project/project_files.h"

namespace grapevine::tools::project {

// Finds them by the libraries that they use.
std::set<std::string> FindChaincodeFolders(const ProjectFiles& files);

// Names a chaincode after its folder; after the one above if that only tells the language.
std::string NameAfterFolder(std::string folder);

// Tells whether a source file below the folder has one of the words, which are in lower case.
bool SourceMentions(const ProjectFiles& files, const std::string& folder,
                    std::initializer_list<std::string_view> words);

}  // namespace grapevine::tools::project
