// Turns Fabric's error messages into what the user of a development network needs. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace grapevine::tools {

// Returns the option or command of `grapevine dev` that cures an error, in a sentence; empty if none is known.
std::string_view FindRemedy(std::string_view error);
bool IsAboutUnknownChannel(std::string_view error);
bool IsAboutUnknownChaincode(std::string_view error);
bool IsAboutMissingValue(std::string_view error);

// Removes the prefixes that each layer of a peer adds to an error, and the transaction's id. The result is printable,
// and its length is bounded.
std::string ShownError(std::string_view error, std::string_view transaction_id);

}  // namespace grapevine::tools
