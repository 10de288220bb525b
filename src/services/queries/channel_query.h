// What the system chaincodes qscc and cscc tell of a channel.
// Each answer follows from one block, or from the world state.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "services/judged_channel.h"
#include "state/state_reader.h"

namespace grapevine::services {

// Names a block in one of three ways.
struct BlockChoice {
  enum class Key : std::uint8_t { kNumber, kHash, kTransaction };
  Key key = Key::kNumber;
  std::uint64_t number = 0;
  std::string id;  // header hash or transaction id
};

struct ChannelQuery {
  const char* resource;  // of the channel's ACLs, and its name: "qscc/GetChainInfo"
  bool has_argument;     // besides the channel
  // The block that is needed, or why there cannot be one.
  base::Result<BlockChoice> (*choose)(const JudgedChannel& channel, const std::string& argument);
  // What goes before the reason of a failure, and the reason if there is no such block; {} stands for the argument.
  const char* failure;
  const char* not_found;
  // Builds the payload of the response from that block.
  base::Result<std::string> (*answer)(const JudgedChannel& channel, const std::string& argument,
                                      const base::Bytes& block);
  // Builds the payload from the world state, on a worker, since the block may lie before the ledger. Null: only the
  // block tells.
  base::Result<std::string> (*answer_by_state)(const state::StateReader& state) = nullptr;
  // Before the first block behind a snapshot. Null: the block is read as ever, and is not there.
  std::string (*answer_without_blocks)(const JudgedChannel& channel) = nullptr;
};

// Tells the client why the block could not be read.
std::string DescribeFailure(const ChannelQuery& query, const std::string& argument, const base::Error& error);

// Null if it is not served.
const ChannelQuery* FindChannelQuery(const std::string& chaincode, const std::string& function);

base::Handle ReadChosenBlock(JudgedChannel& channel, BlockChoice choice, Done<base::Bytes> done);

}  // namespace grapevine::services
