#include "node/endorsed_channel.h"

#include <string>
#include <vector>

#include "ledger/block.h"
#include "privatedata/committed_values.h"

namespace grapevine::node {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

class JudgedSnapshot final : public endorsement::StateSnapshot {
 public:
  JudgedSnapshot(follower::JudgedBlocks blocks, const std::optional<privatedata::CommittedReader>& private_data)
      : blocks_(std::move(blocks)), private_data_(private_data) {}

  Result<std::optional<state::StoredValue>> Get(ByteView name_space, ByteView key) const override {
    return state().Get(name_space, key);
  }
  Result<void> Scan(ByteView name_space, ByteView start, ByteView end,
                    const std::function<bool(ByteView key, const state::StoredValue&)>& visit) const override {
    return state().Scan(name_space, start, end, visit);
  }
  Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override {
    return state().ExpiringAt(block);
  }

  std::uint64_t height() const override { return blocks_.height(); }
  Result<bool> HasTransaction(ByteView id) const override {
    const auto found = blocks_.FindTransaction(id);
    if (found) return true;
    if (found.error().code != ErrorCode::kNotFound) return std::unexpected(found.error());
    return state().HasSnapshotId(id);
  }

  Result<std::vector<state::Version>> VersionsOf(ByteView chaincode, ByteView key, std::size_t max) const override {
    std::vector<state::Version> versions;
    const auto scanned = state().HistoryOf(chaincode, key, [&](const state::Version& version) {
      versions.push_back(version);
      return versions.size() < max;
    });
    if (!scanned) return std::unexpected(scanned.error());
    return versions;
  }
  Result<std::vector<validation::KeyChange>> ReadChanges(ByteView chaincode, ByteView key,
                                                         std::span<const state::Version> of) const override {
    std::vector<validation::KeyChange> changes;
    base::Bytes block;
    std::optional<ledger::BlockView> view;  // of it
    for (const state::Version& version : of) {
      if (!view || view->header.number != version.block) {
        auto read = blocks_.Read(version.block);
        if (!read) return std::unexpected(read.error());
        block = std::move(*read);
        auto parsed = ledger::ParseBlock(block);
        if (!parsed) return std::unexpected(parsed.error());
        view = std::move(*parsed);
      }
      if (version.transaction >= view->transactions.size()) {
        return Fail(ErrorCode::kCorrupt, "block {} does not have transaction {}", version.block, version.transaction);
      }
      changes.push_back(validation::FindKeyChange(view->transactions[version.transaction], chaincode, key, version));
    }
    return changes;
  }

  Result<std::optional<endorsement::HeldValue>> ReadPrivate(ByteView chaincode, ByteView collection,
                                                            ByteView key) const override {
    if (auto open = CheckPrivateData(); !open) return std::unexpected(open.error());
    if (!private_data_) return std::nullopt;
    auto value = privatedata::CommittedValues(*private_data_, *this).Find(chaincode, collection, key);
    if (!value) return std::unexpected(value.error());
    if (!*value) return std::nullopt;
    return endorsement::HeldValue{.value = std::move((*value)->value), .version = (*value)->version};
  }
  Result<void> ScanPrivate(ByteView chaincode, ByteView collection, ByteView start, ByteView end,
                           const std::function<bool(ByteView key, ByteView value)>& visit) const override {
    if (auto open = CheckPrivateData(); !open) return open;
    if (!private_data_) return {};
    return privatedata::CommittedValues(*private_data_, *this).Scan(chaincode, collection, start, end, visit);
  }

 private:
  const state::StateStore& state() const { return *blocks_.state(); }
  Result<void> CheckPrivateData() const {
    if (!private_data_ || private_data_->IsOpen()) return {};
    return Fail(ErrorCode::kUnavailable, "the store of private data is being opened");
  }

  const follower::JudgedBlocks blocks_;
  const std::optional<privatedata::CommittedReader> private_data_;
};

}  // namespace

base::Handle EndorsedChannel::OpenState(UseState use, base::Task done) {
  auto question = std::make_shared<Question>(ledger_.height(), std::move(use), std::move(done));
  if (follower_.height() >= question->height) {
    Read(*question);
  } else {
    // A follower that is far behind would not catch up in time.
    const bool is_current = follower_.status().state == follower::FollowerState::kCurrent;
    question->pending = executor_.After(is_current ? kMaxWait : base::Duration::zero(), [question = question.get()] {
      question->growth.Reset();
      question->use(Fail(ErrorCode::kUnavailable, "the world state is not up to date: ask another peer"));
      auto report = std::move(question->done);
      report();
    });
    if (is_current) {
      question->growth = follower_.OnGrowth(lifetime_.Guard([this, question = question.get()] {
        if (follower_.height() >= question->height) Read(*question);
      }));
    }
  }
  return base::Handle([question = std::move(question)]() mutable { question.reset(); });
}

void EndorsedChannel::Read(Question& question) {
  question.growth.Reset();
  question.pending = follower_.Read(
      [private_data = private_data_, use = std::move(question.use)](const follower::JudgedBlocks& blocks) mutable {
        auto moment = blocks.AtOneMoment();
        moment ? use(std::make_shared<const JudgedSnapshot>(std::move(*moment), private_data))
               : use(std::unexpected(moment.error()));
        return true;
      },
      [done = std::move(question.done)](bool) mutable { done(); });
}

}  // namespace grapevine::node
