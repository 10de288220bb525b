#include "datafolder/takeover/fabric_sets_import.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "datafolder/takeover/fabric_values_import.h"
#include "datafolder/takeover/import_step.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/transient_store.h"

namespace grapevine::datafolder {

using base::Result;

namespace {

// Sets are written together until one of these bounds is reached.
constexpr std::size_t kImportGroupBytes = std::size_t{4} << 20;
constexpr std::size_t kImportGroupSets = 10'000;

class SetImporter {
 public:
  using ForEachUncommitted = std::function<Result<void>(const VisitPushedSet&)>;

  SetImporter(const FabricFolder& from, const FabricLedger& ledger, base::KeyValueIndex& store,
              const ImportControl& control)
      : from_(from),
        ledger_(ledger),
        store_(store),
        control_(control),
        committed_(store, ledger.channel),
        imported_(store, ledger.channel) {}

  Result<std::uint64_t> Run(const ForEachUncommitted& for_each) {
    GRAPEVINE_ASSIGN(const auto& first, FirstWantedBlock());
    auto done = ImportFrom(first);
    if (done) done = ImportMissingBelow(first);
    if (done) done = ImportUncommitted(for_each);
    if (done) done = CompareValues();
    if (!done) return std::unexpected(done.error());
    return count_;
  }

 private:
  Result<std::uint64_t> FirstWantedBlock() {
    GRAPEVINE_TRY(committed_.Load());
    const auto progress = committed_.progress().value_or(privatestore::GatherProgress());
    GRAPEVINE_ASSIGN(auto&& position, imported_.Position());
    return std::max(position, progress.older < progress.older_end ? progress.older : progress.next);
  }

  Result<void> ImportFrom(std::uint64_t first) {
    ImportStep step(control_, ledger_.channel, "importing the private data of block");
    std::optional<std::uint64_t> block;  // the one whose sets are being added
    const auto write = [&] {
      if (!batch_.changes.empty()) imported_.SetPosition(*block + 1, batch_);
      return Write();
    };
    const auto add = [&](const FabricPrivateSet& set) -> Result<void> {
      if (set.place.block != block) {
        auto goes_on = step.Reach(set.place.block, std::max(ledger_.private_height, set.place.block + 1) - 1);
        if (!goes_on || IsFull(batch_.changes.size())) {
          GRAPEVINE_TRY(write());
        }
        if (!goes_on) return goes_on;
        block = set.place.block;
      }
      Add(set.place, set.rwset);
      return {};
    };
    auto read = from_.ForEachPrivateSet(ledger_.channel, add, first);
    return read ? write() : read;
  }

  // The Fabric peer may have received a set that the node lacks, at any time after its block.
  Result<void> ImportMissingBelow(std::uint64_t end) {
    ImportStep step(control_, ledger_.channel, "searching the Fabric peer's store for missing private data of block");
    for (std::optional<privatestore::SetPlace> last;;) {
      GRAPEVINE_ASSIGN(const auto& missing, committed_.ListMissing(last, kImportGroupSets));
      if (missing.empty()) return {};
      GRAPEVINE_TRY(step.Reach(missing.front().first.block));
      for (const auto& [place, record] : missing) {
        if (place.block >= end) continue;
        GRAPEVINE_ASSIGN(const auto& rwset, from_.FindPrivateSet(ledger_.channel, place));
        if (rwset) Add(place, *rwset);
        if (!IsFull(batch_.changes.size())) continue;
        GRAPEVINE_TRY(Write());
      }
      GRAPEVINE_TRY(Write());
      last = missing.back().first;
    }
  }

  Result<void> ImportUncommitted(const ForEachUncommitted& for_each) {
    ImportStep step(control_, ledger_.channel, "importing uncommitted private data, set");
    privatestore::PrivateDataLimits limits;
    limits.max_bytes = std::numeric_limits<std::uint64_t>::max();  // the disk holds these sets already
    privatestore::TransientStore pushed(store_, ledger_.channel, limits);
    std::vector<privatestore::PushedSet> group;
    std::uint64_t number = 0;
    const auto write = [&]() -> Result<void> {
      bytes_ = 0;
      for (const auto& added : pushed.Add(std::exchange(group, {}))) {
        // Other peers may have pushed anything to the Fabric peer.
        if (!added && added.error().code != base::ErrorCode::kInvalid) return added;
        if (added) ++count_;
      }
      return {};
    };
    const auto add = [&](privatestore::PushedSet set) -> Result<void> {
      GRAPEVINE_TRY(step.Reach(++number));
      set.height = std::max(ledger_.height, ledger_.private_height);
      bytes_ += set.size();
      group.push_back(std::move(set));
      return IsFull(group.size()) ? write() : Result<void>();
    };
    auto read = for_each(add);
    return read ? write() : read;
  }

  // Each value of the Fabric peer's world state is compared once, and again after damage to the node's store.
  Result<void> CompareValues() {
    const auto damage = committed_.DamageMark();
    GRAPEVINE_ASSIGN(const auto& compared,
                     damage ? imported_.ComparedHeight(*damage) : std::unexpected(damage.error()));
    if (compared >= ledger_.height) return {};
    GRAPEVINE_ASSIGN(const auto& values, ImportRenewedValues(from_, ledger_, compared, store_, control_));
    if (values > 0) {
      control_.log.Info("channel {}: {} private values that have outlived their sets are taken over", ledger_.channel,
                        values);
    }
    // A channel without private data needs no store.
    if (values + count_ == 0 && committed_.uses().empty()) return {};
    imported_.SetComparedHeight(ledger_.height, *damage, batch_);
    return Write();
  }

  bool IsFull(std::size_t sets) const { return bytes_ >= kImportGroupBytes || sets >= kImportGroupSets; }

  void Add(const privatestore::SetPlace& place, base::ByteView rwset) {
    imported_.Add(place, rwset, batch_);
    bytes_ += rwset.size();
    ++count_;
  }

  Result<void> Write() {
    bytes_ = 0;
    return batch_.changes.empty() ? Result<void>() : store_.Write(std::exchange(batch_, {}), true);
  }

  const FabricFolder& from_;
  const FabricLedger& ledger_;
  base::KeyValueIndex& store_;
  const ImportControl& control_;
  privatestore::CommittedStore committed_;
  privatestore::ImportedSets imported_;
  base::IndexBatch batch_;
  std::size_t bytes_ = 0;  // the size of the sets that are not written yet
  std::uint64_t count_ = 0;
};

}  // namespace

Result<std::uint64_t> ImportPrivateSets(const FabricFolder& from, const FabricLedger& ledger,
                                        base::KeyValueIndex& store, const ImportControl& control, bool is_new) {
  return SetImporter(from, ledger, store, control).Run([&](const VisitPushedSet& add) {
    auto read = from.ForEachUncommittedSet(ledger.channel, add);
    return read && is_new ? from.ForEachMirroredSet(ledger.channel, add) : read;
  });
}

Result<std::uint64_t> ImportPrivateSetsAtJoin(const FabricFolder& from, const base::KeyValueIndex& transient_store,
                                              const FabricLedger& ledger, base::KeyValueIndex& store,
                                              const ImportControl& control) {
  return SetImporter(from, ledger, store, control).Run([&](const VisitPushedSet& add) {
    return ForEachTransientSet(transient_store, ledger.channel, add);
  });
}

}  // namespace grapevine::datafolder
