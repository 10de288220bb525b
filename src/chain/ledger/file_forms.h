// Compares the plain and the sealed form of one block file (docs/protocol/ledger.md#sealed-files).
//
// The functions only read. They block on the disk, and may run on any thread. A read error fails them, so that it
// decides nothing.
#pragma once

#include <string>

#include "base/files.h"
#include "base/result.h"

namespace grapevine::ledger {

struct FormChoice {
  bool is_sealed = false;       // The sealed form counts.
  bool contains_other = false;  // The form that counts has every byte of the other.
  bool are_equal = false;
};

// Chooses the form that begins with the other, or else the one that begins with more sound blocks.
base::Result<FormChoice> ChooseForm(base::FileSystem& files, const std::string& plain_path,
                                    const std::string& sealed_path);

}  // namespace grapevine::ledger
