#include "dev/fork/fork_source.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <utility>

#include "base/error_cause.h"
#include "client/printable.h"
#include "dev/adopted_snapshot.h"
#include "dev/fork/forked_state.h"
#include "os/remove_folder.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// One group of blocks is applied while the next one arrives.
constexpr std::size_t kForkGroupBytes = 4UL << 20;
constexpr base::Duration kForkProgressInterval = std::chrono::seconds(3);

Result<std::string> ChooseForkedChannel(PeerClient& peer, const std::vector<DevChannel>& planned) {
  auto names = ListPeerChannels(peer);
  if (!names) return base::Wrap(names.error(), "the peer lists no channels for this user; name one with -c");
  std::vector<std::string> meant = *names;
  std::erase_if(meant, [&](const std::string& name) {
    return names->size() > 1 && std::ranges::count(planned, name, &DevChannel::name) == 0;
  });
  if (meant.size() == 1) return meant.front();
  return Fail(ErrorCode::kInvalid, "which channel? Name one with -c: {}", fmt::join(*names, ", "));
}

Result<DevPlan> PlanAfterBlock(const RemoteBlocks& blocks, std::uint64_t number) {
  const auto last = blocks.Read(number);
  const auto config_number = last ? ledger::LastConfigNumber(last->view) : std::unexpected(last.error());
  const auto block = config_number ? blocks.Read(*config_number) : std::unexpected(config_number.error());
  const auto config = block ? msp::ChannelConfig::FromBlock(block->bytes) : std::unexpected(block.error());
  auto plan = config ? PlanForRealChannel(**config) : std::unexpected(config.error());
  if (plan) plan->snapshot_hash = last->view.header.Hash().ToHex();
  return plan;
}

}  // namespace

ForkSource::ForkSource(Waiter& waiter) : waiter_(waiter), workers_(waiter.loop(), 1) {}

ForkSource::~ForkSource() { stop_.request_stop(); }

std::string ForkSource::snapshot() const { return state_->snapshot(); }

Result<DevPlan> ForkSource::Plan(const ForkWishes& wishes, const std::vector<DevChannel>& planned) {
  const auto profile = wishes.choose_peer();
  GRAPEVINE_ASSIGN(peer_,
                   profile ? PeerClient::Connect(waiter_, workers_, *profile) : std::unexpected(profile.error()));
  GRAPEVINE_ASSIGN(const auto& channel, wishes.channel.empty() ? ChooseForkedChannel(*peer_, planned) : wishes.channel);
  const RemoteBlocks blocks(*peer_, channel);
  const auto info = blocks.ReadInfo();
  GRAPEVINE_ASSIGN(const auto& first, info ? blocks.FindFirstBlock() : std::unexpected(info.error()));
  if (first > 0) {
    return Fail(ErrorCode::kNotFound,
                "{} began with a snapshot, and lacks the blocks below {}: name a peer that has all blocks, or begin "
                "with a snapshot of this one and --state",
                profile->address, first);
  }
  fork_ = {.peer = profile->address,
           .channel = channel,
           .block = wishes.block.value_or(info->height - 1),
           .has_private_data = wishes.with_private_data};
  auto plan = PlanAfterBlock(blocks, fork_.block);
  if (plan) plan->fork = fork_;
  return plan;
}

Result<void> ForkSource::Fetch(const DevWorld& world) {
  const std::string folder = ForkFolder(world.layout);
  folder_ =
      base::Handle([folder] { static_cast<void>(runtime::RemoveFolder(folder)); });  // The next start tries again.
  GRAPEVINE_TRY(world.files.MakeFolder(folder));
  std::error_code error;
  std::filesystem::permissions(folder, std::filesystem::perms::owner_all, error);
  if (error) return Fail(ErrorCode::kIo, "cannot keep other users out of '{}': {}", folder, error.message());
  GRAPEVINE_ASSIGN(state_, ForkedState::Open(world.files, folder, fork_.channel,
                                             world.plan.has_couchdb_rules ? state::StateDatabase::kCouchDb
                                                                          : state::StateDatabase::kLevelDb));
  Result<void> done = ReadBlocks(world);
  peer_.reset();
  if (done) done = WriteSnapshot(world);
  if (done) return {};
  if (waiter_.is_interrupted()) world.Say("The fork was interrupted, and nothing of it is kept");
  if (done.error().cause == base::ErrorCause::kOtherCommitHash && !world.plan.has_couchdb_rules)
    done.error().message += "; if the real peers use CouchDB, add --couchdb";
  return Fail(done.error().code, "--fork: {}; nothing of the fork is kept", Printable(done.error().message));
}

// The loop does not run meanwhile, so further blocks wait at the peer. Otherwise the stream would buffer its whole
// window, and that costs more than applying the blocks.
Result<void> ForkSource::AwaitApplied() { return applied_.valid() ? applied_.get() : Result<void>(); }

Result<void> ForkSource::ReadBlocks(const DevWorld& world) {
  world.Say(fmt::format("Reading blocks 0 to {} of channel {} at {}", fork_.block, fork_.channel, fork_.peer));
  const base::SteadyTime begun = waiter_.loop().Now();
  base::SteadyTime shown = begun;
  std::vector<RemoteBlock> group;
  std::size_t bytes = 0;
  std::size_t group_end = kForkGroupBytes;
  const auto describe = [&](std::uint64_t count) {
    shown = waiter_.loop().Now();
    return fmt::format("Read {} of {} blocks, {:.1f} MB, in {:.2f} s", count, fork_.block + 1,
                       static_cast<double>(bytes) / 1e6, std::chrono::duration<double>(shown - begun).count());
  };
  const auto take = [&](const RemoteBlock& block) -> Result<bool> {
    const std::uint64_t number = block.view.header.number;
    if (waiter_.loop().Now() >= shown + kForkProgressInterval) world.Say(describe(number));
    group.push_back(block);
    bytes += block.bytes.size();
    for (const auto& [index, sets] : block.private_data) bytes += sets.size();
    if (bytes < group_end && number < fork_.block) return true;
    group_end = bytes + kForkGroupBytes;
    GRAPEVINE_TRY(AwaitApplied());
    const auto outcome = std::make_shared<std::promise<Result<void>>>();
    applied_ = outcome->get_future();
    auto apply = [this, outcome, blocks = std::exchange(group, {})] {
      outcome->set_value(state_->Apply(blocks));
      return true;
    };
    job_ = workers_.Run(base::WorkKind::kBlock, std::move(apply), [](bool) {});
    return true;
  };
  Result<void> done = RemoteBlocks(*peer_, fork_.channel)
                          .ReadRange({.last = fork_.block, .with_private_data = fork_.has_private_data}, take);
  if (done) done = AwaitApplied();
  if (done) world.Say(describe(fork_.block + 1));
  return done;
}

Result<void> ForkSource::WriteSnapshot(const DevWorld& world) {
  const base::Handle notes = NoteWhileWaiting(waiter_.loop(), [&] { world.Say("Writing the state of the fork"); });
  const auto finish = [this](auto done) {
    return workers_.Run(base::WorkKind::kBlock, [this] { return state_->Finish(stop_.get_token()); }, std::move(done));
  };
  GRAPEVINE_ASSIGN(const auto& collections,
                   waiter_.For<ForkedState::PrivateKeysByCollection>(finish, Waiter::kForever, "the disk"));
  for (const auto& [name, keys] : collections) {
    if (keys.lacking == 0) continue;
    world.Say(fmt::format(
        "Warning: the fork lacks {} of {} values of collection {} of {}, so reading them and all queries of it fail: "
        "{}",
        keys.lacking, keys.live, name.second, name.first,
        fork_.has_private_data ? "--private gets only what this peer still has and this user's organisation may read"
                               : "--private copies them"));
  }
  return {};
}

Result<void> ForkSource::CopyPrivateData(const std::string& organization, const std::string& channel,
                                         base::KeyValueIndex& store) const {
  return state_->CopyPrivateData(organization, channel, store);
}

std::string DescribeFork(const DevFork& fork) {
  return Printable(fmt::format("a fork of channel {} after block {}, read at {} {} --private", fork.channel, fork.block,
                               fork.peer, fork.has_private_data ? "with" : "without"));
}

void GreetFork(const DevWorld& world, bool is_continued) {
  const DevFork fork = world.plan.fork.value_or(DevFork());
  world.Say("This network is " + DescribeFork(fork) + (is_continued ? "; --fresh --fork reads the blocks again" : ""));
  if (fork.has_private_data)
    world.Say("Warning: '" + world.layout.own() +
              "' has real private values, which later purges and expiry in the real channel do not reach");
}

}  // namespace grapevine::tools
