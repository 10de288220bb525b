// `grapevine ledger`: looks at block files of Grapevine, Fabric peers and Fabric orderers, without changing anything.
#pragma once

#include <ostream>
#include <string>

#include "app/command_context.h"

namespace grapevine::app {

struct LedgerOptions {
  // A channel's block folder, a peer's `ledgersData` or an orderer's ledger folder; with several channels all of them.
  std::string folder;
  bool json = false;  // one JSON array, an object per channel
};

// Checks every record, hash and orderer signature, from block 0 as trust anchor, and names each problem with file and
// offset. Returns the exit status: 0, or 1 if anything is wrong or cannot be read.
int RunLedgerVerify(const LedgerOptions& options, std::ostream& out, std::ostream& err);

// Shows height, sizes and configuration blocks. Returns 0, or 1 if the files cannot be read to their end.
int RunLedgerInfo(const LedgerOptions& options, std::ostream& out, std::ostream& err);

struct LedgerAuditOptions {
  std::string folder;  // see LedgerOptions::folder
  bool json = false;
  std::string genesis;  // file with the genesis block; empty: the ledger's own one is trusted
  bool couchdb = false;
};

// Judges every transaction anew and names the first difference from what the ledger says. Returns 0, or 1 if there is
// one or the files cannot be read.
int RunLedgerAudit(const LedgerAuditOptions& options, std::ostream& out, std::ostream& err);

void AddLedgerCommand(CLI::App& app, CommandContext& context);

}  // namespace grapevine::app
