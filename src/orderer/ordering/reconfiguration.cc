#include "ordering/reconfiguration.h"

#include <string>
#include <utility>

#include "msp/block.h"
#include "msp/config_update.h"
#include "orderer/configuration.pb.h"
#include "ordering/access.h"
#include "ordering/config_tree.h"
#include "ordering/decode.h"
#include "ordering/raft_metadata.h"

namespace grapevine::ordering {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<void> CheckNoMigration(const ChannelRules& current, const ChannelRules& next) {
  if (current.config->consensus_type() != next.config->consensus_type()) {
    return Fail(ErrorCode::kInvalid,
                "attempted to change consensus type from {} to {}, but this orderer is one node for development and "
                "cannot migrate",
                current.config->consensus_type(), next.config->consensus_type());
  }
  return {};
}

Result<void> CheckConsensusMetadata(const ChannelRules& current, const ChannelRules& next, base::WallTime now) {
  constexpr char kRefusal[] = "consensus metadata update for channel config update is invalid";
  auto usable = CheckRaftMetadata(next, now);
  if (usable) usable = CheckSingleConsenter(next);
  if (!usable) return base::Wrap(usable.error(), "{}: invalid new config metadata", kRefusal);
  if (const auto added = CheckAddedConsenters(current, next, now); !added)
    return base::Wrap(added.error(), "{}", kRefusal);
  return {};
}

// An update that begins or ends maintenance may change nothing else.
Result<void> CheckMaintenance(const ChannelRules& current, const ChannelRules& next,
                              const ::common::ConfigGroup& write_set) {
  const auto consensus = [](const ChannelRules& rules) {
    return ValueOf<::orderer::ConsensusType>(ChildOf(rules.tree.channel_group(), kOrdererGroup), kConsensusTypeValue);
  };
  const auto before = consensus(current);
  const auto after = consensus(next);
  if (before.state() == after.state()) return {};
  if (before.metadata() != after.metadata()) {
    return Fail(ErrorCode::kInvalid, "attempted to change ConsensusType.Metadata, but ConsensusType.State is changing");
  }
  const ::common::ConfigGroup& group = ChildOf(write_set, kOrdererGroup);
  if (write_set.groups().size() > 1 || !write_set.values().empty() || !group.groups().empty() ||
      group.values().size() > 1) {
    return Fail(ErrorCode::kInvalid,
                "config update contain more then just the ConsensusType value in the Orderer group");
  }
  return {};
}

// Decodes `update` from the message, and returns the rules that follow from it.
Result<ChannelRulesPtr> NextRules(const ChannelRules& current, const Message& message, base::WallTime now,
                                  const SigningIdentity& orderer, ::common::ConfigUpdate& update) {
  const auto data = msp::TransactionData(message.envelope);
  ::common::ConfigUpdateEnvelope envelope;
  if (!data || !Decode(*data, envelope)) {
    return Fail(ErrorCode::kInvalid,
                "error converting envelope to config update: error unmarshalling message for type CONFIG_UPDATE: {}",
                kMalformed);
  }
  if (!Decode(envelope.config_update(), update)) {
    return Fail(ErrorCode::kInvalid, "error authorizing update: error unmarshalling ConfigUpdate: {}", kMalformed);
  }
  ::common::Config tree;
  const auto missing = msp::ApplyUpdate(*current.config, current.tree, envelope, update, tree);
  const auto authorized = missing ? msp::CheckSigned(*missing) : std::unexpected(missing.error());
  if (!authorized) return base::Wrap(authorized.error(), "error authorizing update");
  auto next = MakeRules(message.channel, std::move(tree), &current);
  if (!next) return next;
  auto usable = CheckNoMigration(current, **next);
  if (usable) usable = msp::CheckSuccession(current.tree, (*next)->tree);
  if (usable) usable = CheckConsensusMetadata(current, **next, now);
  if (usable) usable = CheckMaySignBlocks(**next, orderer);
  if (!usable) return std::unexpected(usable.error());
  return next;
}

std::unexpected<Answer> DidNotPass(const char* checks, const Answer& reason) {
  return Refuse(reason.status,
                fmt::format("config update for existing channel did not pass {} checks: {}", checks, reason.info));
}

}  // namespace

Checked<Reconfiguration> Reconfigure(const ChannelRules& current, const Message& message, base::WallTime now,
                                     const SigningIdentity& orderer, base::ByteView nonce) {
  KnownSenders known;
  if (const auto sent = CheckWriter(current, message, now, known); !sent) return DidNotPass("initial", sent.error());
  ::common::ConfigUpdate update;
  auto next = NextRules(current, message, now, orderer, update);
  if (!next) {
    return Refuse(Status::kBadRequest, fmt::format("error applying config update to existing channel '{}': {}",
                                                   message.channel, next.error().message));
  }

  ::common::ConfigEnvelope envelope;
  *envelope.mutable_config() = (*next)->tree;
  Decode(message.envelope, *envelope.mutable_last_update());
  const auto transaction = MakeConfigTransaction(message.channel, envelope.SerializeAsString(), now, orderer, nonce);
  if (!transaction) return Refuse(Status::kServiceUnavailable, transaction.error().message);
  const auto own = ParseMessage(*transaction);
  const Checked<void> admitted = own ? CheckWriter(current, *own, now, known) : std::unexpected(own.error());
  if (!admitted) return DidNotPass("final", admitted.error());
  if (const auto alone = CheckMaintenance(current, **next, update.write_set()); !alone) {
    return DidNotPass("maintenance", {.status = Status::kBadRequest,
                                      .info = "config transaction inspection failed: " + alone.error().message});
  }
  return Reconfiguration{.transaction = own->envelope, .rules = std::move(*next)};
}

}  // namespace grapevine::ordering
