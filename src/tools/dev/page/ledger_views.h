// The views of a ledger that the web UI shows, in a development network and in `explore` (docs/develop/web-ui.md). Each
// answers one request with the JSON that browser/answers.d.ts describes, and does a bounded amount of work however long
// the ledger is. A list that ends early has "next", where the following request goes on.
//
// Any thread; all views block on the disk or the network. Errors: kInvalid and kNotFound for the request, and those of
// reading.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "client/decoding/conflict_explainer.h"
#include "client/peer_client.h"
#include "committer/validated_blocks.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::tools {

// The bounds of one answer. Every list advances by at least one entry, however large that is.
struct LedgerViewBounds {
  std::size_t rows = 50;
  std::size_t detail_rows = 1000;  // arguments, reads and writes of one transaction, each
  std::size_t examined_transactions = 1000;
  std::size_t examined_keys = 20'000;
  std::size_t read_bytes = 8UL << 20;          // blocks and values
  std::size_t private_read_bytes = 1UL << 20;  // private sets, whose keys have to be hashed
  std::size_t row_value_bytes = 200;
  std::size_t detail_value_bytes = 2000;
  std::size_t whole_value_bytes = 100'000;  // in the view of one key
  std::size_t linked_key_bytes = 2000;      // a longer key does not fit into an address
  std::size_t read_blocks = 1000;
};

// One channel at one peer. It serves one request.
struct BrowsedLedger {
  const committer::StateView& blocks;
  std::optional<privatestore::CommittedReader> private_sets{};  // nothing: the peer holds none
  std::vector<std::string> organizations{};                     // the channel's MSP ids, for implicit collections
  LedgerViewBounds bounds{};
  RemoteLedger* remote = nullptr;   // It is `blocks`, if they are read over the network.
  ReadPrivateSet delivered_sets{};  // A remote peer gives these to the user.

  ConflictSources conflict_sources() const {
    return {remote, private_sets ? StoredPrivateSets(*private_sets) : delivered_sets};
  }
  // Tells whether a scan is overdue, and would have to wait for this block.
  bool PausesAt(std::uint64_t block) const;
  // Returns null if the ledger is read over the network, which offers neither collections nor a search for ids.
  const committer::ValidatedBlocks* local() const { return dynamic_cast<const committer::ValidatedBlocks*>(&blocks); }
};

// The arguments of a request. Each view says which ones it takes.
struct LedgerQuestion {
  std::optional<state::Version> from{};  // "BLOCK" or "BLOCK.TRANSACTION"; the first form includes the whole block
  std::uint64_t since = 0;
  std::string id{};
  std::string chaincode{};
  std::string collection{};
  std::string key{};    // arrives in the form of TypedKey, as do `start` and `text`
  std::string start{};  // in a collection: "key:" and a key, or a hash in hexadecimal
  std::string text{};
  bool only_invalid = false;  // only=invalid
  bool only_events = false;   // only=events
  bool only_chain = false;    // only=chain: a search leaves out the keys
  std::string channel{};
  std::string query{};  // a rich query
  std::string bookmark{};
  std::uint64_t height = 0;      // If the page knows it, a remote peer is not asked for it.
  bool has_plain_first = false;  // first=plain: composite keys are listed after the others
};
base::Result<LedgerQuestion> ParseLedgerQuestion(const std::map<std::string, std::string>& arguments);

// Lists blocks, from `from` back to the oldest.
base::Result<nlohmann::json> ViewBlocks(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Lists transactions, from `from` back to block `since`. `chaincode`, `only` and a written `key` filter them.
base::Result<nlohmann::json> ViewTransactions(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Lists many more of them, with only what a plot needs.
base::Result<nlohmann::json> ViewActivity(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Describes the transaction with `id`, or else the one at `from`.
base::Result<nlohmann::json> ViewTransaction(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Returns that transaction with nothing cut, as `grapevine tx --whole` does.
base::Result<nlohmann::json> ViewWhole(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Describes the newest 200 transactions in detail, for /transactions.json.
base::Result<nlohmann::json> ViewNewestTransactions(const BrowsedLedger& ledger);

// Lists the chaincodes, and the collections of `chaincode` or else of the first one.
base::Result<nlohmann::json> ViewChaincodes(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Lists the keys of `chaincode` or its `collection` that contain `text`, from `start` on. If the peer lacks values of a
// collection, its keys are in the order of their hashes.
base::Result<nlohmann::json> ViewKeys(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Shows `key` with its value, and its changes from `from` on.
base::Result<nlohmann::json> ViewKey(const BrowsedLedger& ledger, const LedgerQuestion& question);
// Finds the block with the number or hash `text`, and the transaction ids and keys that begin with it, from
// `chaincode` on. The answer says what was not searched.
base::Result<nlohmann::json> ViewSearch(const BrowsedLedger& ledger, const LedgerQuestion& question);

template <typename... Arguments>
struct NamedView {
  const char* name;
  base::Result<nlohmann::json> (*answer)(Arguments...);
};
using LedgerView = NamedView<const BrowsedLedger&, const LedgerQuestion&>;
inline constexpr std::array kLedgerViews = {LedgerView{"blocks", ViewBlocks},
                                            LedgerView{"transactions", ViewTransactions},
                                            LedgerView{"transaction", ViewTransaction},
                                            LedgerView{"whole", ViewWhole},
                                            LedgerView{"activity", ViewActivity},
                                            LedgerView{"chaincodes", ViewChaincodes},
                                            LedgerView{"keys", ViewKeys},
                                            LedgerView{"key", ViewKey},
                                            LedgerView{"search", ViewSearch}};

using PeerView = NamedView<const LedgerQuestion&, PeerClient&>;  // It asks a peer, and fails as PeerClient does.
// "definitions" and "members" describe the channel. "query" runs a part of `query` on `chaincode`, from `bookmark` on.
extern const std::array<PeerView, 3> kPeerViews;

// Returns "BLOCK.TRANSACTION".
std::string PlaceText(const state::Version& place);

}  // namespace grapevine::tools
