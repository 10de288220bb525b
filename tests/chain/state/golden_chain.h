// The recorded chains below tests/data/validation (README.md there): blocks that Fabric peers have validated, with the
// codes, commit hashes and the state that came of it.
#pragma once

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "ledger/block.h"
#include "state/block_step.h"
#include "state/state_reader.h"

namespace grapevine::state::testing {

struct GoldenBlock {
  std::string serialized;
  ledger::BlockView view;  // into `serialized`
  std::string hash;        // of its header
  std::string codes;       // final
  std::string commit_hash;
  std::vector<ReadWriteSet> results;          // per transaction; empty unless it reaches the state
  std::vector<base::ByteView> configuration;  // per transaction likewise

  // With the codes that the state has given put back to "valid".
  CheckedBlock Checked(base::ByteView previous_commit_hash) const;
};

class GoldenChain {
 public:
  explicit GoldenChain(const std::string& name);
  // The blocks refer to themselves.
  GoldenChain(const GoldenChain&) = delete;
  GoldenChain& operator=(const GoldenChain&) = delete;

  const std::vector<GoldenBlock>& blocks() const { return blocks_; }
  StateDatabase database() const { return database_; }
  // Compares each namespace of the recorded final state.
  void ExpectFinalState(const StateReader& state) const;
  // Names of the namespaces that are not empty at the end.
  std::set<std::string> FinalNamespaces() const;

 private:
  std::vector<GoldenBlock> blocks_;
  nlohmann::json index_;
  StateDatabase database_;
};

// How long collections live according to the definitions in `state`, which must outlive it.
BlockToLive BlockToLiveOf(const StateReader& state);

}  // namespace grapevine::state::testing
