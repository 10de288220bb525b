// Turns the bytes of a text file into UTF-8. Pure functions.
//
// This is a library of its own because it needs ICU, which the libraries of gossip must not link.
#pragma once

#include <map>
#include <string>

#include "base/result.h"

namespace grapevine::encoding {

// Converts a text from the encoding that its byte-order mark names, and removes the mark. A text without a mark is
// returned as it is. Line ends stay.
std::string DecodeText(std::string bytes);

// Decodes what a reader of files has returned, and passes its error on.
base::Result<std::string> DecodeFile(base::Result<std::string> read);

// Decodes every file of a folder, such as an MSP's, and passes the reader's error on.
using FilesBySubfolder = std::map<std::string, std::map<std::string, std::string>>;
base::Result<FilesBySubfolder> DecodeFolder(base::Result<FilesBySubfolder> read);

}  // namespace grapevine::encoding
