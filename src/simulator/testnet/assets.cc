#include "testnet/assets.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "crypto/hash.h"
#include "testnet/chaincode_definition.h"

namespace grapevine::testnet {
namespace {

constexpr std::size_t kTraded = 10;        // the first assets are traded
constexpr std::size_t kTransferEvery = 4;  // transactions
constexpr std::array kOwners = {"Alice", "Bob", "Carol", "Dave", "Erin", "Frank", "Grace"};

// Returns `size` characters that follow from the name, and that LevelDB cannot compress.
std::string Serial(const std::string& name, std::size_t size) {
  std::string serial;
  serial.reserve(size + 2 * crypto::Digest::kSize);
  for (crypto::Digest piece = crypto::Sha256(name); serial.size() < size; piece = crypto::Sha256(piece.view())) {
    serial += piece.ToHex();
  }
  serial.resize(size);
  return serial;
}

std::string AssetValue(const std::string& name, const std::string& owner, std::size_t size) {
  const std::string begin = fmt::format(R"({{"id":"{}","owner":"{}","serial":")", name, owner);
  constexpr std::string_view kEnd = "\"}";
  if (size <= begin.size() + kEnd.size()) return Serial(name, std::max<std::size_t>(size, 1));  // empty: no asset
  return begin + Serial(name, size - begin.size() - kEnd.size()) + std::string(kEnd);
}

}  // namespace

std::vector<Invocation> Assets::Trade(std::uint64_t block, std::size_t transactions, std::size_t value_bytes) {
  std::vector<Invocation> invocations;
  for (std::size_t i = 0; i < transactions; ++i) {
    const Version now{.block = block, .transaction = i};
    std::size_t asset = written_.size();
    if ((written_.size() + transfers_) % kTransferEvery == kTransferEvery - 1) {
      const std::size_t next = transfers_ % std::min(kTraded, written_.size());
      // Endorsers do not see what the same block writes.
      if (written_[next].block < block) asset = next;
    }
    invocations.push_back(Write(asset, now, value_bytes));
  }
  return invocations;
}

Invocation Assets::Write(std::size_t asset, Version now, std::size_t value_bytes) {
  const bool is_new = asset == written_.size();
  const std::string name = fmt::format("asset{}", asset + 1);
  const std::uint64_t transfer = is_new ? 0 : 1 + transfers_++ / kTraded;  // counts per asset
  const std::string owner = kOwners[(asset + transfer) % kOwners.size()];
  Results results;
  results["_lifecycle"].reads[SequenceKey(kChaincode)] = defined_;
  NamespaceResults& own = results[kChaincode];
  own.reads[name] = is_new ? std::nullopt : std::optional(written_[asset]);
  own.writes[name] = AssetValue(name, owner, value_bytes);
  if (is_new) written_.emplace_back();
  written_[asset] = now;
  return {.chaincode = kChaincode,
          .arguments = {is_new ? "create" : "transfer", name, owner},
          .results = Encode(results),
          .event = is_new ? "Created" : "Transferred",
          .event_payload = fmt::format(R"({{"id":"{}","owner":"{}"}})", name, owner)};
}

}  // namespace grapevine::testnet
