// Explains MVCC_READ_CONFLICT and PHANTOM_READ_CONFLICT on demand (docs/develop/ledger.md#read-conflicts). It goes back
// through the blocks before the transaction, so it needs no world state, and works at every peer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "client/decoding/block_changes.h"
#include "client/decoding/private_sets.h"
#include "state/read_check.h"

namespace grapevine::tools {

inline bool IsConflict(std::uint8_t code) {
  return code == state::kMvccReadConflict || code == state::kPhantomReadConflict;
}

// Says what an explanation may use besides the blocks.
struct ConflictSources {
  RemoteLedger* remote = nullptr;  // It is the ledger, if that is read over the network.
  ReadPrivateSet private_sets{};   // If it is null, private keys appear as hashes.
};

struct ConflictBounds {
  SearchBounds search{.least_blocks = 25};
  std::size_t further_blocks = 10;  // They are searched for more conflicts after the first one.
  std::size_t conflicts = 100;
  std::size_t compared_keys = 1'000'000;  // for one transaction
  std::size_t private_sets = 10;
};

// A read that an earlier transaction has outdated. The views and pointers borrow from the explained results.
struct ReadConflict {
  base::ByteView chaincode;
  base::ByteView collection{};
  const state::KeyRead* read = nullptr;  // Either this or `range` is set.
  const state::RangeQuery* range = nullptr;
  std::optional<std::string> key{};  // A private key has no name unless the caller may read it.
  state::Version changed_by{};
  std::string changed_by_id{};
  bool is_certain = true;  // A long range has no rows, so the change may be older than the read.

  // A part of the explanation. `link` is "key" for the key's name, "changer" for the earlier transaction, or empty.
  struct Part {
    std::string text;
    const char* link = "";
  };
  std::vector<Part> Parts() const;
  // Returns the parts as one printable sentence.
  std::string Text() const;
};

struct ConflictExplanation {
  std::vector<ReadConflict> conflicts;  // The newest block is first.
  std::string note;                     // It says why none was found.

  // Returns the code's general reason, followed by the first conflict or the note.
  std::string Text(std::uint8_t code) const;
  // Adds "conflicts", and "conflictNote" if there is a note. All texts are printable.
  void AddTo(nlohmann::json& description) const;
};

// Serves one job, whose explanations share their bounds. Calls block on the disk or the network. `blocks` must outlive
// it.
class ConflictExplainer {
 public:
  explicit ConflictExplainer(const committer::StateView& blocks, ConflictSources sources = {},
                             ConflictBounds bounds = {})
      : sources_(std::move(sources)), bounds_(bounds), changes_(blocks, bounds.search) {}

  // `results` are those of the transaction at `place`, whose `code` is a conflict.
  ConflictExplanation Explain(const state::ReadWriteSet& results, state::Version place, std::uint8_t code);

 private:
  void NamePrivateKey(ReadConflict& conflict);

  const ConflictSources sources_;
  const ConflictBounds bounds_;
  BlockChanges changes_;
  std::map<std::tuple<std::string, std::string, state::Version>, NamedWrites> private_sets_;
};

}  // namespace grapevine::tools
