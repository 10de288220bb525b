// The ledger of any peer, as a user may read it, for `explore`, `tx` and `state`. Blocks come from RemoteBlocks, which
// also streams whole ranges, and from `qscc`. Keys come from `_state`, which only Grapevine's peers have.
#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <set>

#include "client/remote_blocks.h"
#include "committer/state_view.h"

namespace grapevine::tools {

// Serves one request, on the thread of `peer`, which must outlive it. Calls block, and fail as those of PeerClient.
class RemoteLedger final : public committer::StateView {
 public:
  enum class Wanted : std::uint8_t { kAll, kEvents, kInvalid };

  // Asks the peer for the height if `height` is 0.
  static base::Result<std::unique_ptr<RemoteLedger>> Open(PeerClient& peer, std::string channel,
                                                          std::uint64_t height = 0);

  // Announces a block that will be read, so that Read fetches it together with newer ones.
  void Expect(std::uint64_t number) { expected_.insert(number); }
  // Does the same for a scan that has come to `number`, and goes back to `oldest` at most. Returns false if the block
  // is known to have nothing that is wanted.
  bool Approach(std::uint64_t number, std::uint64_t oldest, Wanted wanted = Wanted::kAll);
  // Tells whether a scan has taken so long that it should answer with what it has.
  bool is_overdue() const;
  // Tells whether a scan gets past the block without a round trip.
  bool Knows(std::uint64_t number) const {
    return fetched_.contains(number) || (number >= filtered_from_ && !expected_.contains(number));
  }

  std::uint64_t height() const override { return height_; }
  // A peer names its first block only when it refuses an earlier one, so this is 0 until a Read has come near it.
  std::uint64_t first_block() const override { return first_block_; }
  base::Result<base::Bytes> Read(std::uint64_t number) const override;
  base::Result<base::Bytes> ReadByHash(base::ByteView hash) const override { return AskBlock("GetBlockByHash", hash); }
  base::Result<base::Bytes> ReadByTransactionId(base::ByteView id) const override {
    return AskBlock("GetBlockByTxID", id);
  }
  base::Result<ledger::TransactionLocation> FindTransaction(base::ByteView id) const override;
  base::Result<std::vector<std::string>> Chaincodes() const override;
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override;
  base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const override;

  // A peer offers none of these to its clients, so they fail with kInvalid.
  base::Result<std::shared_ptr<const StateView>> Freeze() const override { return NotOffered("a frozen state"); }
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t) const override {
    return NotOffered("the expiry of keys");
  }
  base::Result<bool> HasTransaction(base::ByteView) const override { return NotOffered("the list of transaction ids"); }
  base::Result<std::vector<state::Version>> VersionsOf(base::ByteView, base::ByteView, std::size_t) const override {
    return NotOffered("the list of a key's versions");
  }
  base::Result<std::string> CollectionsFor(base::ByteView, std::uint64_t) const override {
    return NotOffered("the history of collections");
  }

 private:
  static std::unexpected<base::Error> NotOffered(const char* what) {
    return base::Fail(base::ErrorCode::kInvalid, "{} cannot be read over the network", what);
  }

  RemoteLedger(PeerClient& peer, std::string channel, std::uint64_t height);
  base::Result<base::Bytes> AskBlock(const char* function, base::ByteView argument) const;
  void Keep(const base::Bytes& block) const;

  PeerClient& peer_;
  const std::string channel_;
  const base::SteadyTime opened_;
  mutable std::uint64_t height_;
  mutable std::uint64_t first_block_ = 0;
  mutable std::set<std::uint64_t> expected_;
  std::uint64_t filtered_from_ = UINT64_MAX;
  // The next request asks for so many blocks. 0 means that the peer has refused the service.
  std::size_t filtered_batch_ = 16;
  mutable std::size_t batch_ = 1;
  mutable std::map<std::uint64_t, base::Bytes> fetched_;  // the last batch
};

// Calls a function of `_state`. `read` takes its JSON apart, and may throw the library's exceptions.
base::Result<void> AskState(PeerClient& peer, const std::string& channel, std::vector<std::string> arguments,
                            const std::function<void(nlohmann::json&)>& read);
// Returns the bytes of the member "value" or "valueBase64". It throws if that is not a text.
std::string BytesOfEntry(const nlohmann::json& entry);

}  // namespace grapevine::tools
