// The queries of qscc and cscc in steps, for a program that answers them itself: choose a block, read it, and make the
// answer from it. The functions that take a channel run on its executor.
#pragma once

#include <concepts>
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

// A function that makes the payload of a response from a block. It is called with or without the channel.
class BlockAnswer {
 public:
  using WithChannel = base::Result<std::string> (*)(const JudgedChannel& channel, const std::string& argument,
                                                    const base::Bytes& block);
  using WithoutChannel = base::Result<std::string> (*)(const std::string& argument, const base::Bytes& block);

  constexpr BlockAnswer() = default;
  template <std::convertible_to<WithChannel> Function>
  constexpr BlockAnswer(Function function, WithoutChannel without = nullptr) : with_(function), without_(without) {}
  template <std::convertible_to<WithoutChannel> Function>
    requires(!std::convertible_to<Function, WithChannel>)
  constexpr BlockAnswer(Function function) : without_(function) {}

  // A call through the object picks the function that fits its arguments. Every entry of FindChannelQuery has both.
  constexpr operator WithChannel() const { return with_; }
  constexpr operator WithoutChannel() const { return without_; }
  constexpr explicit operator bool() const { return with_ != nullptr || without_ != nullptr; }
  constexpr bool operator==(std::nullptr_t) const { return !static_cast<bool>(*this); }

 private:
  WithChannel with_ = nullptr;
  WithoutChannel without_ = nullptr;
};

struct ChannelQuery {
  const char* resource;  // names the query and its entry in the channel's ACLs: "qscc/GetChainInfo"
  bool has_argument;     // in addition to the channel
  // Returns the block that the query needs, or the reason why there cannot be one.
  base::Result<BlockChoice> (*choose)(const JudgedChannel& channel, const std::string& argument);
  // These are the start of an error message, and its reason if there is no such block; {} stands for the argument.
  const char* failure = "";
  const char* not_found;
  BlockAnswer answer;
  // Answers from the world state, on a worker, since the block may precede the ledger. Null: the block is needed.
  base::Result<std::string> (*answer_by_state)(const state::StateReader& state) = nullptr;
  // Answers while no block follows the snapshot. Null: the query reads the block, which fails.
  std::string (*answer_without_blocks)(const JudgedChannel& channel) = nullptr;
};

// Returns the message for a client whose block could not be read.
std::string DescribeFailure(const ChannelQuery& query, const std::string& argument, const base::Error& error);

// Returns null if there is no such query.
const ChannelQuery* FindChannelQuery(const std::string& chaincode, const std::string& function);

base::Handle ReadChosenBlock(JudgedChannel& channel, BlockChoice choice, Done<base::Bytes> done);

}  // namespace grapevine::services
