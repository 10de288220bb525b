// What commands share that change a network together with other organisations.
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "base/result.h"

namespace grapevine::tools {

// Asks at the terminal whether to go on, unless there is nothing to confirm or --yes was given. Without a terminal it
// fails with kInvalid and lists `matters`, which the caller has shown already.
base::Result<void> Confirm(const std::vector<std::string>& matters, bool is_confirmed, std::ostream& err);
// Asks the question on `err`, and fails with kCancelled unless the standard input says yes.
base::Result<void> AskToGoOn(std::ostream& err);

// Quotes a word of a printed command only as far as a shell needs it, so that a policy stays readable.
std::string QuotedForShell(const std::string& word);

}  // namespace grapevine::tools
