// Makes Fabric's own transactions readable, for the web UI and `tx`: definitions of chaincodes, and updates of a
// channel's configuration (docs/reference/client-commands.md#transactions). All texts are printable, and what does not
// decode is shown as bytes. Any thread.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "committer/state_view.h"
#include "validation/transaction.h"

namespace grapevine::tools {

// Adds "definition", "undecoded" or "update" if the transaction is of that kind. An update reads two earlier blocks.
void AddDecoded(const committer::StateView& blocks, std::uint64_t block, const validation::Transaction& transaction,
                nlohmann::json& description);
// Returns what the transaction approves or commits, or null.
nlohmann::json DecodeDefinition(const validation::Transaction& transaction);
// Returns "basic 1.0, sequence 1".
std::string DefinitionTitle(const nlohmann::json& definition);
// Returns the text of a serialised common.SignaturePolicyEnvelope.
std::string SignaturePolicyText(base::ByteView policy);
// Adds "policy" if the metadata of a key has an endorsement policy.
void AddKeyPolicy(base::ByteView metadata, nlohmann::json& description);
// Returns "0x0a1b". Long values are cut, and told apart by their hash.
std::string UndecodedText(base::ByteView bytes);

}  // namespace grapevine::tools
