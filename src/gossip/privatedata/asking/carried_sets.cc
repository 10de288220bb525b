#include "privatedata/asking/carried_sets.h"

#include <string>
#include <utility>

#include "wire/field_reader.h"

namespace grapevine::privatedata {
namespace {

// gossip.PvtDataPayload and the messages within it all have an index or a name in field 1, and content in field 2.
template <typename Visit>
void ForEachCarried(base::ByteView message, Visit visit) {
  wire::Field key;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().number == 1) key = reader.field();
    if (reader.field().IsBytes(2)) visit(key, reader.field().bytes);
  }
}

std::size_t CarriedBytes(base::ByteView chaincode, base::ByteView collection, base::ByteView rwset) {
  constexpr std::size_t kEntryBytes = 256;
  return kEntryBytes + chaincode.size() + collection.size() + rwset.size();
}

}  // namespace

void CarriedSets::Add(const wire::PkiId& sender, const wire::StateResponse& response) {
  const bool was_empty = sets_.empty();
  for (const wire::BlockPayload& block : response.payloads) {
    for (const base::Bytes& payload : block.private_data) AddTransaction(sender, block.number, payload);
  }
  if (was_empty && !sets_.empty()) expiry_ = executor_.After(lifetime_, [this] { Expire(); });
}

void CarriedSets::AddTransaction(const wire::PkiId& sender, std::uint64_t block, base::ByteView payload) {
  const auto add = [&](std::uint64_t index, base::ByteView chaincode, base::ByteView collection, base::ByteView rwset) {
    const std::size_t bytes = CarriedBytes(chaincode, collection, rwset);
    if (rwset.empty() || bytes_ + bytes > max_bytes_) return;
    // The copy keeps the blocks of the response out of memory.
    const auto added =
        sets_.emplace(privatestore::SetPlace{block, index, std::string(chaincode), std::string(collection)},
                      Set{sender, base::Bytes::Copy(rwset), executor_.Now()});
    if (added.second) bytes_ += bytes;
  };
  ForEachCarried(payload, [&](const wire::Field& index, base::ByteView transaction) {
    ForEachCarried(transaction, [&](const wire::Field& /*data_model*/, base::ByteView name_space) {
      ForEachCarried(name_space, [&](const wire::Field& chaincode, base::ByteView collection) {
        ForEachCarried(collection, [&](const wire::Field& name, base::ByteView rwset) {
          add(index.integer, chaincode.bytes, name.bytes, rwset);
        });
      });
    });
  });
}

std::optional<CarriedSets::Set> CarriedSets::Take(const privatestore::SetPlace& place) {
  auto taken = sets_.extract(place);
  if (taken.empty()) return std::nullopt;
  bytes_ -= CarriedBytes(taken.key().chaincode, taken.key().collection, taken.mapped().rwset);
  return std::move(taken.mapped());
}

void CarriedSets::Expire() {
  for (auto next = sets_.begin(); next != sets_.end();) {
    const auto& [place, set] = *next++;
    if (executor_.Now() - set.since >= lifetime_) Take(place);
  }
  if (!sets_.empty()) expiry_ = executor_.After(lifetime_, [this] { Expire(); });
}

}  // namespace grapevine::privatedata
