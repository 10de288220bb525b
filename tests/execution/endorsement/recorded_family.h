// What Fabric peers answered to proposals, and what they and chaincodes said to each other meanwhile
// (tests/data/endorsement/README.md).
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::endorsement::testing {

// A message between the peer and the chaincode of a package.
struct RecordedMessage {
  bool from_peer = false;
  char package = 'a';
  std::string bytes;  // serialised protos.ChaincodeMessage, without proposal
};

// One peer's side of a case.
struct RecordedAnswer {
  std::vector<RecordedMessage> messages;
  std::string response;   // serialised protos.ProposalResponse; empty after an error of gRPC
  nlohmann::json answer;  // as the index has it: status or grpc_code, message
};

struct RecordedCase {
  std::string name;
  nlohmann::json about;  // its line in the index
  std::string proposal;  // serialised protos.SignedProposal
  RecordedAnswer newer;  // of 3.1.5
  // Of 2.5.15, if it had another conversation or refused otherwise.
  std::optional<RecordedAnswer> older;
  std::string private_sets;  // serialised transientstore.TxPvtReadWriteSetWithConfigInfo; empty if there are none

  std::uint64_t after_block() const { return about.at("after_block"); }
  // 3.1.5 takes private data that a peer lacks for a key that does not exist.
  bool newer_is_wrong() const { return name == "outside-get-many"; }
  // The channel admits peers of 2.5, whose endorsement the recording lacks.
  bool is_answered_as_older() const { return name == "approve-committed-same"; }
  // It needs neither its own time nor the streams for itself.
  bool can_run_beside_others() const;
};

// The blocks of a channel, and the private data that the peers of each organisation have of them.
struct RecordedChain {
  std::vector<base::Bytes> blocks;  // as orderers deliver them
  // By MSP id and block: transaction -> serialised rwset.TxPvtReadWriteSet.
  std::map<std::string, std::map<std::uint64_t, std::map<std::uint64_t, std::string>>> private_data;
};

// Throws if it cannot be read.
struct RecordedFamily {
  explicit RecordedFamily(const std::filesystem::path& folder);

  // Of peer_settings, as "ledger.state.totalQueryLimit".
  std::optional<std::string> Setting(const std::string& key) const;

  std::filesystem::path folder;
  nlohmann::json index;
  std::vector<RecordedCase> cases;
  std::map<std::string, RecordedChain> chains;  // by channel
  std::map<char, std::string> packages;
};

}  // namespace grapevine::endorsement::testing
