// Two real peers with the same chain and private data, in manual time. The files of one of them can be damaged. It
// shares its folder with a Fabric peer, and each of its databases has tables and a log.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "datafolder/takeover/shared_folder.h"
#include "ledger/transaction_id.h"
#include "os/throwaway_data.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/reading/visible_sets.h"
#include "runtime/operations_peer.h"
#include "runtime/peer_world.h"
#include "support/private_sets.h"
#include "testnet/chaincode_definition.h"

namespace grapevine::runtime {

class DamageWorld : public ::testing::Test {
 protected:
  static constexpr std::size_t kTransactions = 24;
  static constexpr std::size_t kPurging = 17;  // This transaction purges the private value of the first one.

  void SetUp() override {
    ASSERT_EQ(Start(), "");
    for (RealPeer* peer : {sound_.get(), damaged_.get()}) ASSERT_TRUE(world_.Join(*peer, world_.blocks.genesis()));
    Commit(world_.blocks.Invoke({testnet::CommitDefinition(testing::kChaincode, {"Org1MSP", "Org2MSP"}, configs_)}));
    while (ids_.size() < kTransactions / 2) CommitNext();
    Stop();
    ASSERT_EQ(Start(), "");
    while (ids_.size() < kTransactions) CommitNext();
    for (const auto& [question, answer] : Ask(*sound_)) right_[question] = answer.value();
    ASSERT_EQ(right_["private 0"], "none");
    ASSERT_EQ(right_["private 1"], ValueOf(1));
    ASSERT_TRUE(AnswersAll());
    Stop();
    std::filesystem::rename(folder_, intact_);
    Restore();
  }

  void Restore() {
    using Copy = std::filesystem::copy_options;
    Stop();
    wrong_.clear();
    world_.log.lines.clear();
    std::filesystem::remove_all(folder_);
    std::filesystem::copy(intact_, folder_, Copy::recursive | Copy::copy_symlinks);
  }

  // Returns why the damaged peer does not start, or an empty text.
  std::string Start(bool is_alone = false) {
    RealPeerOptions options = world_.Options(0, 0, datafolder::OwnPartOf("damaged"));
    options.opens_in_background = !right_.empty();
    if (!is_alone) {
      sound_ = world_.Start(world_.Options(0, 1, "sound"));
      options.configuration.gossip.bootstrap = {sound_->endpoint()};
    }
    auto shared = datafolder::SharedFolder::TakeOver(world_.files, folder_, "Org1MSP", {});
    if (!shared) return shared.error().message;
    shared_ = std::move(*shared);
    shared_->Attach(options.hooks);
    auto peer = world_.TryOpen(std::move(options));
    if (!peer) return peer.error().message;
    damaged_ = std::move(*peer);
    const auto started = damaged_->Start();
    return started ? "" : started.error().message;
  }

  void Stop() {
    damaged_.reset();
    sound_.reset();
    EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
    shared_.reset();
  }

  // Time passes only while no job runs.
  bool Within(base::Duration limit, const std::function<bool()>& done) {
    const base::SteadyTime end = world_.manual_time.Now() + limit;
    for (std::size_t step = 0; world_.manual_time.Now() < end; ++step) {
      EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
      if (step % 20 == 0 && done()) return true;
      world_.manual_time.Advance(std::chrono::milliseconds(50));
    }
    return false;
  }

  // Returns whether the damaged peer gives all the right answers. Other answers are noted in `wrong_`.
  bool AnswersAll() {
    std::size_t right = 0;
    for (const auto& [question, answer] : Ask(*damaged_)) {
      if (answer && *answer != right_.at(question)) wrong_.insert(question);
      if (answer && *answer == right_.at(question)) ++right;
    }
    return right == right_.size();
  }

  // The peers have no orderer, which is not listed.
  std::string Troubles() {
    std::string text;
    for (const auto& trouble : CheckHealth(*damaged_)) text += trouble.component == "delivery" ? "" : trouble.reason;
    return text;
  }

  static node::Channel* ChannelOf(RealPeer& peer) { return peer.FindChannel("mychannel"); }

  // The value cannot be compressed, so tables have several blocks.
  static std::string ValueOf(std::size_t number) {
    std::string value;
    while (value.size() < 1000) value += crypto::Sha256(std::to_string(number) + value).ToString();
    return value;
  }

  base::Result<void> KeepPrivateData(RealPeer& peer, const std::string& id, const testing::PrivateWrite& write) {
    std::optional<base::Result<void>> kept;
    const auto keeping = ChannelOf(peer)->private_data()->Distribute(
        id, 2,
        {{testing::kChaincode, testing::kCollection, base::Bytes(testing::WriteSet({write})), base::Bytes(configs_)}},
        [&](const base::Result<void>& result) { kept = result; });
    EXPECT_TRUE(world_.loop.RunUntil([&] { return kept.has_value(); }, test::kDeadline));
    return kept.value();
  }

  // Commits a block of two transactions on both peers.
  void CommitNext() {
    const std::string block = world_.blocks.Invoke({InvocationOf(ids_.size()), InvocationOf(ids_.size() + 1)});
    const auto view = ledger::ParseBlock(block).value();
    for (const base::ByteView transaction : view.transactions) {
      const auto write = PrivateWriteOf(ids_.size());
      ids_.emplace_back(ledger::TransactionId(transaction));
      for (RealPeer* peer : {sound_.get(), damaged_.get()}) EXPECT_TRUE(KeepPrivateData(*peer, ids_.back(), write));
    }
    Commit(block);
  }

  const ThrowawayData no_syncs_;
  test::PeerWorld world_;
  const std::filesystem::path folder_ = world_.folder / "damaged";
  const std::filesystem::path own_ = datafolder::OwnPartOf(folder_);
  std::unique_ptr<datafolder::SharedFolder> shared_;
  std::unique_ptr<RealPeer> sound_;
  std::unique_ptr<RealPeer> damaged_;
  std::set<std::string> wrong_;

 private:
  using Answers = std::map<std::string, base::Result<std::string>>;

  static testing::PrivateWrite PrivateWriteOf(std::size_t number) {
    if (number == kPurging) return {.key = "0", .is_delete = true, .is_purge = true};
    return {.key = std::to_string(number), .value = ValueOf(number)};
  }

  static testnet::Invocation InvocationOf(std::size_t number) {
    auto results = testing::HashedResults({{testing::kCollection, {PrivateWriteOf(number)}}});
    results.mutable_ns_rwset(0)->set_rwset(
        testing::WriteSet({{std::to_string(number), ValueOf(1000 + number)}, {"last", std::to_string(number)}}));
    return {.chaincode = testing::kChaincode, .arguments = {"put"}, .results = results.SerializeAsString()};
  }

  void Commit(const std::string& block) {
    const std::uint64_t height = world_.blocks.height();
    for (RealPeer* peer : {sound_.get(), damaged_.get()}) {
      world_.Offer(*peer, height - 1, block);
      const auto is_done = [&] {
        return ChannelOf(*peer)->private_data()->gathered_to() == height && world_.workers.in_flight() == 0;
      };
      ASSERT_TRUE(world_.loop.RunUntil(is_done, test::kDeadline));
    }
  }

  // Reads what chaincodes, queries and listeners get. There is no answer where the services would refuse or wait.
  Answers Ask(RealPeer& peer) const {
    node::Channel* const channel = ChannelOf(peer);
    if (channel == nullptr || node::FindRefusingState(*channel->committer())) return {};
    const privatedata::PrivateData& data = *channel->private_data();
    privatestore::HeldState state(channel->committer()->blocks(), data.reader());
    if (state.height() < world_.blocks.height()) return {};
    Answers answers;
    const auto note = [&](const std::string& question, const auto& result, const auto& show) {
      answers[question] = result ? base::Result<std::string>(show(*result)) : std::unexpected(result.error());
    };
    bool is_pending = false;
    for (std::uint64_t block = 0; block < state.height(); ++block) {
      note(fmt::format("block {}", block), state.Read(block), [](const auto& bytes) { return bytes.ToString(); });
      is_pending = is_pending || data.IsPending(block);
      if (data.gathered_to() < state.height() || data.IsPending(block)) continue;
      const auto sets = privatestore::ReadVisibleSets(data.reader(), state, block, [](const auto&) { return true; });
      note(fmt::format("sets {}", block), sets, [](auto all) { return all[0] + all[1]; });
    }
    const auto value = [](const auto& found) { return found ? found->value : "none"; };
    for (std::size_t i = 0; i < ids_.size(); ++i) {
      const std::string key = std::to_string(i);
      note("public " + key, state.Get(testing::kChaincode, key), value);
      const auto found = state.FindValidated(ids_[i]);
      note("transaction " + key, found,
           [](const auto& at) { return fmt::format("{} {}", at.block, at.validation_code); });
      if (!found && found.error().code == base::ErrorCode::kNotFound) answers["transaction " + key] = "unknown";
      // The endorser refuses the read of a value that is missing although the state has its hash.
      const auto secret = state.ReadPrivate(testing::kChaincode, testing::kCollection, key);
      if (!secret || *secret || i == 0 || i == kPurging) note("private " + key, secret, value);
    }
    note("history", state.ReadHistory(testing::kChaincode, "last"), [](const auto& history) {
      std::string all;
      for (const auto& change : history.changes) all += change.transaction_id + change.value.value_or("");
      return all;
    });
    std::string keys;
    const auto add = [&](base::ByteView key, const auto&) { return !keys.append(key).empty(); };
    if (state.Scan(testing::kChaincode, {}, {}, add)) answers["public range"] = keys;
    keys.clear();
    if (!is_pending && state.ScanPrivate(testing::kChaincode, testing::kCollection, {}, {}, add)) {
      answers["private range"] = keys;
    }
    return answers;
  }

  const std::string configs_ = testing::ConfigsFor({"Org1MSP"}, testing::kCollection);
  const std::filesystem::path intact_ = world_.folder / "intact";
  std::vector<std::string> ids_;
  std::map<std::string, std::string> right_;
};

}  // namespace grapevine::runtime
