#include "committer/transaction_id_filter.h"

#include <algorithm>
#include <functional>

namespace grapevine::committer {

namespace {

// A full part mistakes fewer than one new id in a hundred for a known one.
constexpr std::size_t kIdsInAWord = 4;
constexpr int kBitsOfAnId = 5;
// The parts have 16 KiB, 128 KiB, 1 MiB and 8 MiB.
constexpr std::size_t kFirstPartWords = 2048;
constexpr std::size_t kPartGrowth = 8;

struct FilterPlace {
  explicit FilterPlace(base::ByteView id) : word(std::hash<base::ByteView>()(id)) {
    for (int i = 0; i < kBitsOfAnId; ++i, word /= 64) bits |= std::uint64_t{1} << (word % 64);
  }

  std::size_t word;
  std::uint64_t bits = 0;
};

}  // namespace

void TransactionIdFilter::Add(base::ByteView id) {
  if (!is_complete() || --ids_left_ == 0) return parts_.clear();
  if (room_ == 0) {
    const std::size_t words = parts_.empty() ? kFirstPartWords : kPartGrowth * parts_.back().size();
    parts_.emplace_back(words);
    room_ = kIdsInAWord * words;
  }
  --room_;
  const FilterPlace place(id);
  parts_.back()[place.word % parts_.back().size()] |= place.bits;
}

bool TransactionIdFilter::MayContain(base::ByteView id) const {
  const FilterPlace place(id);
  return !is_complete() || std::ranges::any_of(parts_, [&](const std::vector<std::uint64_t>& part) {
    return (part[place.word % part.size()] & place.bits) == place.bits;
  });
}

}  // namespace grapevine::committer
