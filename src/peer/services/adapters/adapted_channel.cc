// Lets the services run their jobs on a JudgedChannel and a JudgedState that a released program implements.
//
// A job reads blocks synchronously, but such a channel delivers them asynchronously. So a job that wants a block runs
// twice: the first run names the block, and the second run gets it. The second run overwrites the first one's result.
#include <memory>
#include <utility>

#include "services/adapted_state.h"

namespace grapevine::services::compat {

namespace {

struct Sources {
  base::Workers& workers;
  JudgedChannel& channel;
  JudgedState* state;  // null: only blocks are served
};

// One job from its first run to its end. One executor.
class AdaptedJob {
 public:
  using Job = std::move_only_function<void(const follower::JudgedState&)>;

  AdaptedJob(const std::shared_ptr<Sources>& sources, bool reads_keys, Job job, base::Task done)
      : sources_(sources),
        workers_(sources->workers),
        reads_keys_(reads_keys),
        work_(std::make_shared<Work>(Work{.job = std::move(job), .blocks = BlocksOf(sources->channel)})),
        done_(std::move(done)) {}

  void Run() {
    const auto sources = sources_.lock();
    if (sources == nullptr || sources->state == nullptr || !reads_keys_) return RunWithoutState(std::nullopt);
    pending_ = sources->state->ReadState(
        [work = work_](const StateView& view) -> base::Result<base::Bytes> {
          work->job(AdaptedState(view, &work->blocks));
          return base::Bytes();
        },
        [this](const base::Result<base::Bytes>& ran) { ran ? Continue() : RunWithoutState(ran.error()); });
  }

 private:
  // A worker owns it while the job runs.
  struct Work {
    Job job;
    KnownBlocks blocks;
  };

  void RunWithoutState(std::optional<base::Error> error) {
    pending_ = workers_.Run(
        base::WorkKind::kQuery,
        [work = work_, error = std::move(error)] {
          work->job(error ? AdaptedState(work->blocks, *error) : AdaptedState(work->blocks));
          return true;
        },
        [this](bool) { Continue(); });
  }

  void Continue() {
    const auto sources = sources_.lock();
    auto wanted = std::exchange(work_->blocks.wanted, std::nullopt);
    if (!wanted || sources == nullptr) {
      auto done = std::move(done_);  // It may destroy this object.
      return done();
    }
    pending_ = ReadChosenBlock(sources->channel, std::move(*wanted), [this](base::Result<base::Bytes> block) {
      work_->blocks.block = std::move(block);
      Run();
    });
  }

  const std::weak_ptr<Sources> sources_;  // expires when the channel is removed from the service
  base::Workers& workers_;
  const bool reads_keys_;
  const std::shared_ptr<Work> work_;
  base::Task done_;
  base::Handle pending_;
};

// A state that knows the ids of transactions until Detach. The endorser keeps it longer than the job runs.
class TransactionIds final : public follower::JudgedState {
 public:
  explicit TransactionIds(const follower::JudgedState& blocks) : blocks_(&blocks), height_(blocks.height()) {}

  void Detach() { blocks_ = nullptr; }
  std::uint64_t height() const override { return height_; }
  base::Result<bool> HasTransaction(base::ByteView id) const override {
    return blocks_ == nullptr ? false : blocks_->HasTransaction(id);
  }

 private:
  const follower::JudgedState* blocks_;
  const std::uint64_t height_;
};

class AdaptedChannel final : public JudgedChannel {
 public:
  explicit AdaptedChannel(const Sources& sources) : sources_(std::make_shared<Sources>(sources)) {}

  std::uint64_t height() const override { return sources_->channel.height(); }
  std::uint64_t first_block() const override { return sources_->channel.first_block(); }
  msp::ChannelConfigPtr config() const override { return sources_->channel.config(); }
  std::uint64_t config_number() const override { return sources_->channel.config_number(); }

  // The endorser opens the state only to look for the id of the proposal: these channels answer no simulations.
  base::Handle OpenState(UseState use, base::Task done) override {
    return Start(
        /*reads_keys=*/false,
        [use = std::move(use)](const follower::JudgedState& blocks) mutable {
          const auto ids = std::make_shared<TransactionIds>(blocks);
          use(ids);
          ids->Detach();
        },
        std::move(done));
  }

 private:
  base::Handle RunJob(StateTask job, base::Task done) const override {
    return Start(/*reads_keys=*/true, std::move(job), std::move(done));
  }

  base::Handle Start(bool reads_keys, StateTask job, base::Task done) const {
    auto running = std::make_unique<AdaptedJob>(sources_, reads_keys, std::move(job), std::move(done));
    running->Run();
    return base::Handle([running = std::move(running)]() mutable { running.reset(); });
  }

  const std::shared_ptr<Sources> sources_;
};

}  // namespace

}  // namespace grapevine::services::compat

namespace grapevine::services {

std::unique_ptr<JudgedChannel> AdaptChannel(const base::Environment& environment, JudgedChannel& channel,
                                            StateSource source) {
  const JudgedChannel* const owner = source;
  if (channel.has_state() && (!source || (owner != nullptr && owner->has_state()))) return nullptr;
  return std::make_unique<compat::AdaptedChannel>(
      compat::Sources{.workers = environment.workers, .channel = channel, .state = source});
}

}  // namespace grapevine::services
