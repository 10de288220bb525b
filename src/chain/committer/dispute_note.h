// The note in a ledger's folder that lets a dispute outlast a restart. It has the number of the first disputed block,
// or is empty. The committer reads it when it opens the state, and node::AgreementCheck writes it.
#pragma once

namespace grapevine::committer {

inline constexpr const char* kDisputeNote = "grapevine_dispute";

}  // namespace grapevine::committer
