#include "services/queries/channel_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "msp/block.h"
#include "wire/field_writer.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;
using Payload = std::move_only_function<void(Result<std::string>)>;

// Returns the channel that the block's only transaction names.
Result<std::string> ChannelOf(const std::string& serialized) {
  const auto block = msp::ParseBlock(serialized);
  if (!block) return base::Wrap(block.error(), "Failed to reconstruct the genesis block");
  constexpr char kNoChannel[] = "\"JoinChain\" request failed to extract channel id from the block due to";
  if (block->transactions.empty()) return Fail(ErrorCode::kInvalid, "{} [it has no transaction]", kNoChannel);
  auto transaction = msp::InspectTransaction(block->transactions[0]);
  if (!transaction) return Fail(ErrorCode::kInvalid, "{} [{}]", kNoChannel, transaction.error().message);
  return std::move(transaction->channel_id);
}

ChannelControl::Done WithoutPayload(Payload done) {
  return [done = std::move(done)](Result<void> changed) mutable {
    done(changed ? Result<std::string>(std::string()) : std::unexpected(std::move(changed.error())));
  };
}

Result<void> CheckBlock(const std::string& block) {
  const auto channel = ChannelOf(block);
  return channel ? Result<void>() : std::unexpected(channel.error());
}

std::string DescribeBlock(const std::string& block) { return fmt::format("[{}]", ChannelOf(block).value_or("")); }

void Join(ChannelControl& control, const std::string& block, Payload done) {
  const std::string channel = ChannelOf(block).value_or("");
  if (std::ranges::binary_search(control.Channels(), channel)) {
    return done(Fail(ErrorCode::kInvalid,
                     "cannot create ledger from genesis block: ledger [{}] already exists with state [ACTIVE]",
                     channel));
  }
  control.Join(base::Bytes(block), WithoutPayload(std::move(done)));
}

Result<void> CheckFolder(const std::string& folder) {
  if (!folder.empty()) return {};
  return Fail(ErrorCode::kInvalid, "Cannot join the channel, no snapshot directory provided");
}

std::string DescribeNothing(const std::string& /*argument*/) { return {}; }

void JoinBySnapshot(ChannelControl& control, const std::string& folder, Payload done) {
  if (const std::string other = control.joining_snapshot(); !other.empty()) {
    return done(Fail(ErrorCode::kUnavailable,
                     "cannot create ledger from snapshot {}: a ledger is being created from a snapshot at {}. Call "
                     "ledger creation again after it is done.",
                     folder, other));
  }
  control.JoinBySnapshot(folder, [folder, done = std::move(done)](const Result<void>& begun) mutable {
    if (begun) return done(std::string());
    done(base::Wrap(begun.error(), "cannot create ledger from snapshot {}", folder));
  });
}

// protos.JoinBySnapshotStatus.
void TellStatus(ChannelControl& control, const std::string& /*argument*/, Payload done) {
  const std::string folder = control.joining_snapshot();
  if (folder.empty()) return done(std::string());
  done(wire::FieldWriter().Integer(1, 1).Bytes(2, folder).Take());
}

constexpr std::array kChanges = {
    ChannelChange{"JoinChain", CheckBlock, DescribeBlock, Join},
    ChannelChange{"JoinChainBySnapshot", CheckFolder, DescribeNothing, JoinBySnapshot},
    ChannelChange{"JoinBySnapshotStatus", nullptr, DescribeNothing, TellStatus},
};

}  // namespace

const ChannelChange* FindChannelChange(const std::string& function) {
  const auto* const found =
      std::ranges::find_if(kChanges, [&](const ChannelChange& change) { return change.function == function; });
  return found == kChanges.end() ? nullptr : found;
}

}  // namespace grapevine::services
