#include "cli/demo/replay_orderer_chain.h"

#include <algorithm>
#include <utility>

#include "endorsement/access.h"

namespace grapevine::tools {

namespace {

constexpr char kReaders[] = "/Channel/Readers";
// Faster rates release several blocks at once.
constexpr base::Duration kShortestPause = std::chrono::milliseconds(5);

base::Result<msp::ChannelConfigPtr> ReadConfiguration(const RecordedChain& recorded, std::uint64_t number) {
  GRAPEVINE_ASSIGN(const auto& block, recorded.Read(number));
  auto config = msp::ChannelConfig::FromBlock(block);
  if (!config) return base::Wrap(config.error(), "the configuration in block {} cannot be applied", number);
  return config;
}

}  // namespace

base::Result<std::unique_ptr<ReplayChain>> ReplayChain::Create(base::Environment environment,
                                                               std::shared_ptr<const RecordedChain> recorded,
                                                               std::uint64_t start_height) {
  const std::uint64_t height = std::clamp<std::uint64_t>(start_height, 1, recorded->height());
  std::uint64_t newest = height - 1;
  while (newest > 0 && !recorded->IsConfigBlock(newest)) --newest;
  GRAPEVINE_ASSIGN(auto&& config, ReadConfiguration(*recorded, newest));
  return std::unique_ptr<ReplayChain>(
      new ReplayChain(std::move(environment), std::move(recorded), height, std::move(config)));
}

ReplayChain::ReplayChain(base::Environment environment, std::shared_ptr<const RecordedChain> recorded,
                         std::uint64_t height, msp::ChannelConfigPtr config)
    : environment_(std::move(environment)),
      recorded_(std::move(recorded)),
      height_(height),
      config_(std::move(config)) {}

void ReplayChain::Grow(std::uint64_t rate) {
  rate_ = rate;
  grows_from_ = height_;
  grows_since_ = environment_.executor.Now();
  Release();
}

// The height that the chain should have by now.
std::uint64_t ReplayChain::Due() const {
  if (rate_ == 0) return recorded_->height();
  const auto elapsed =
      std::chrono::duration_cast<std::chrono::microseconds>(environment_.executor.Now() - grows_since_);
  const std::uint64_t released = static_cast<std::uint64_t>(elapsed.count()) * rate_ / 1'000'000;
  return std::min(recorded_->height(), grows_from_ + released);
}

void ReplayChain::Release() {
  if (is_applying_ || failure_) return;
  const std::uint64_t due = Due();
  const std::uint64_t before = height_;
  while (height_ < due && !recorded_->IsConfigBlock(height_)) ++height_;
  if (height_ > before) environment_.executor.Post(lifetime_.Guard([this] { subscribers_.Tell(); }));
  if (height_ < due) return ApplyConfiguration();
  if (complete()) return;
  const base::Duration pause =
      std::max(kShortestPause, base::Duration(1'000'000'000 / static_cast<base::Duration::rep>(rate_)));
  pace_ = environment_.executor.After(pause, [this] { Release(); });
}

// Applies the configuration in the next block, which is released once that configuration is in force.
void ReplayChain::ApplyConfiguration() {
  is_applying_ = true;
  applying_ = environment_.workers.Run(
      base::WorkKind::kDisk, [recorded = recorded_, number = height_] { return ReadConfiguration(*recorded, number); },
      [this](base::Result<msp::ChannelConfigPtr> config) {
        is_applying_ = false;
        if (!config) {
          failure_ = config.error();
          environment_.log.Error("{}; the chain ends before it", failure_->message);
          return;
        }
        config_ = std::move(*config);
        ++height_;
        environment_.executor.Post(lifetime_.Guard([this] { subscribers_.Tell(); }));
        Release();
      });
}

base::Handle ReplayChain::Read(std::uint64_t number, std::move_only_function<void(base::Result<base::Bytes>)> done) {
  return environment_.workers.Run(
      base::WorkKind::kDisk, [recorded = recorded_, number] { return recorded->Read(number); }, std::move(done));
}

base::Handle ReplayChain::CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                                      std::move_only_function<void(base::Result<base::WallTime>)> done) {
  return environment_.workers.Run(
      base::WorkKind::kVerify,
      [config = config_, request = msp::SignedData{.data = std::move(message),
                                                   .identity = std::move(identity),
                                                   .signature = std::move(signature)}] {
        return endorsement::CheckPolicy(*config, kReaders, request);
      },
      std::move(done));
}

}  // namespace grapevine::tools
