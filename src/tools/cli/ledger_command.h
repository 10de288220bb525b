// `grapevine ledger`: looks at block files of Grapevine, Fabric peers and Fabric orderers, without changing anything.
#pragma once

#include <ostream>
#include <string>

namespace grapevine::tools {

struct LedgerOptions {
  // A channel's block folder, a peer's `ledgersData` or an orderer's ledger folder; with several channels all of them.
  std::string folder;
  bool json = false;  // one JSON array, an object per channel
  // Only the audit has these two.
  std::string genesis;  // file with the genesis block; empty: the ledger's own one is trusted
  bool couchdb = false;
};

// Validates every transaction again and names the first difference from what the ledger says. Returns 0, or 1 if there
// is one or the files cannot be read.
int RunLedgerAudit(const LedgerOptions& options, std::ostream& out, std::ostream& err);

}  // namespace grapevine::tools
