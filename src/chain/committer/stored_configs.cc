#include "committer/stored_configs.h"

#include <cstdint>
#include <utility>

#include "base/error_cause.h"
#include "committer/snapshot_reader.h"
#include "committer/trusted_blocks.h"
#include "ledger/block.h"
#include "ledger/chain_start.h"
#include "msp/config_update.h"

namespace grapevine::committer {

using base::ErrorCode;
using base::Result;

namespace {

// A configuration, and the block that has it. The block is no configuration block if the snapshot has it.
struct EarlierConfig {
  msp::ChannelConfigPtr config;
  msp::Block block;
};

// A block names the configuration block in force, but no peer checks that name when it stores the block.
enum class ConfigLookup : bool { kByName, kBySearch };

// Returns the configuration that was in force before block `number`. It is null if the ledger begins without one.
Result<EarlierConfig> ReadConfigBefore(std::uint64_t number, ConfigLookup lookup, const ledger::BlockStore& store,
                                       const std::optional<SnapshotSource>& snapshot,
                                       msp::ChannelConfig::Relatives relatives) {
  for (std::uint64_t end = number; end > store.first_block(); --end) {
    const auto previous = store.reader().Read(end - 1);
    GRAPEVINE_ASSIGN(const auto& view, previous ? ledger::ParseBlock(*previous) : std::unexpected(previous.error()));
    if (lookup == ConfigLookup::kBySearch && !ledger::IsConfigBlock(view)) continue;
    const std::uint64_t named = ledger::LastConfigNumber(view).value_or(end - 1);
    if (named < store.first_block()) break;
    auto block = store.reader().Read(named);
    if (block && !msp::Block(*block).is_config()) {
      lookup = ConfigLookup::kBySearch;
      continue;
    }
    GRAPEVINE_ASSIGN(auto&& config,
                     block ? msp::ChannelConfig::FromBlock(*block, relatives) : std::unexpected(block.error()));
    return EarlierConfig{std::move(config), std::move(*block)};
  }
  if (!snapshot) return EarlierConfig{};
  GRAPEVINE_ASSIGN(const auto& info, ReadSnapshotInfo(*snapshot));
  // After a take-over, the snapshot can be later than the ledger's first blocks.
  if (info.last_block >= number) return EarlierConfig{};
  GRAPEVINE_ASSIGN(auto&& config, ReadSnapshotConfig(*snapshot, store.channel()));
  return EarlierConfig{std::move(config), {}};
}

// Returns the configuration of the snapshot that precedes this block, or null if there is no such snapshot.
Result<msp::ChannelConfigPtr> ReadFirstConfig(const SnapshotSource& snapshot, std::uint64_t first_block) {
  const auto info = ReadSnapshotInfo(snapshot);
  if (!info && info.error().code != ErrorCode::kNotFound) return std::unexpected(info.error());
  if (!info || info->last_block + 1 != first_block) return nullptr;
  return ReadSnapshotConfig(snapshot, info->channel);
}

base::Error DescribeStoredRefusal(const ledger::BlockStore& store, std::uint64_t number, const base::Error& rule) {
  const std::string remedy = number > store.first_block()
                                 ? fmt::format("run `grapevine node rollback -c {} -b {}`", store.channel(), number - 1)
                                 : fmt::format("run `grapevine node unjoin -c {}` and join again", store.channel());
  return {ErrorCode::kDenied,
          fmt::format("an earlier release stored configuration block {}, which Fabric's peers refuse: {}; private data "
                      "may have been disclosed, and commit statuses from that block on cannot be trusted; nothing is "
                      "deleted: stop the peer, back it up, and {}",
                      number, rule.message, remedy),
          base::ErrorCause::kRefusedUpdate};
}

}  // namespace

Result<void> CheckStoredConfigs(const ledger::BlockStore& store, const base::Bytes& newest,
                                const std::optional<SnapshotSource>& snapshot) {
  GRAPEVINE_ASSIGN(const auto& trusted_height, ReadTrustedHeight(store.reader()));
  const std::string noted = store.reader().ReadNote(kCheckedConfigNote).value_or("");
  const msp::Block last(newest);
  Result<void> outcome;
  bool has_news = false;
  msp::ChannelConfigPtr relative;
  ConfigLookup lookup = ConfigLookup::kByName;
  for (msp::Block block = last; block.is_config() && base::ToHex(block.hash()) != noted;) {
    const std::uint64_t number = block.view()->header.number;
    if (number == 0 || number < trusted_height) break;
    auto before = ReadConfigBefore(number, lookup, store, snapshot, {&relative, relative == nullptr ? 0U : 1U});
    if (!before && !outcome) return outcome;
    if (!before) return base::Wrap(before.error(), "the configuration before block {} cannot be read", number);
    if (before->config == nullptr) break;
    const auto checked = msp::CheckConfigTransaction(*before->config, block.view()->transactions.front());
    // A gap in the sequence may only mean that the previous block names an outdated configuration.
    const bool has_gap = !checked && checked.error().code == ErrorCode::kUnavailable;
    lookup = has_gap && lookup == ConfigLookup::kByName ? ConfigLookup::kBySearch : ConfigLookup::kByName;
    if (lookup == ConfigLookup::kBySearch) continue;
    if (!checked) outcome = std::unexpected(DescribeStoredRefusal(store, number, checked.error()));
    has_news = true;
    relative = std::move(before->config);
    block = std::move(before->block);
  }
  // A full disk must not prevent the start.
  if (outcome && has_news) static_cast<void>(store.reader().WriteNote(kCheckedConfigNote, base::ToHex(last.hash())));
  return outcome;
}

Result<ledger::ChainReport> VerifyStoredChain(base::FileSystem& files, const std::string& folder,
                                              const std::string& snapshot_folder) {
  ledger::ChainVerifierConfig config;
  GRAPEVINE_ASSIGN(const auto& trusted_height, ReadNotedTrust(files, folder + "/" + kTrustedBlocksNote));
  config.trusted_height = trusted_height.value_or(0);
  GRAPEVINE_ASSIGN(const auto& start, ledger::ReadChainStart(files, folder));
  const auto first = ReadFirstConfig({.files = &files, .folder = snapshot_folder}, start.first_block);
  if (!first && first.error().code == ErrorCode::kIo) return std::unexpected(first.error());
  config.first_config = first.value_or(nullptr);
  auto report = ledger::VerifyChain(files, folder, config);
  if (report && !first) report->problems.push_back({.file = snapshot_folder, .message = first.error().message});
  return report;
}

}  // namespace grapevine::committer
