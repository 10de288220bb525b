#include "ordering/access.h"

#include <array>
#include <string>
#include <vector>

#include "common/common.pb.h"
#include "msp/serialized_identity.h"

namespace grapevine::ordering {

namespace {

// During maintenance only the ordering service's own members read and write.
std::string PolicyPath(const msp::ChannelConfig& config, const char* name) {
  return fmt::format("/Channel/{}{}", config.in_maintenance() ? "Orderer/" : "", name);
}

// A certificate that cannot be read never expires: the policy refuses it.
bool HasExpired(const base::Result<msp::IdentityPtr>& member, base::ByteView creator, base::WallTime now) {
  if (member) return (*member)->not_after() < now;
  const auto identity = msp::ParseSerializedIdentity(creator);
  if (!identity) return false;
  const auto certificate = msp::Certificate::FromPem(identity->id_bytes);
  return certificate && (*certificate)->not_after() < now;
}

}  // namespace

Checked<void> CheckWriter(const ChannelRules& rules, const Message& message, base::WallTime now, KnownSenders& known) {
  if (message.size() > rules.batch_size.absolute_max_bytes) {
    return Refuse(Status::kBadRequest, fmt::format("message payload is {} bytes and exceeds maximum allowed {} bytes",
                                                   message.size(), rules.batch_size.absolute_max_bytes));
  }
  const msp::ChannelConfig& config = *rules.config;
  const auto sender = known.Deserialize(config.msp_manager(), message.creator);
  if (rules.checks_expiry && HasExpired(sender, message.creator, now)) {
    return Refuse(Status::kBadRequest, "broadcast client identity expired");
  }
  const std::string policy = PolicyPath(config, "Writers");
  if (!config.policies().Has(policy)) return Refuse(Status::kBadRequest, "could not find policy " + policy);
  std::vector<msp::IdentityPtr> signers;
  if (sender && (*sender)->Verify(message.payload, message.signature)) signers.push_back(*sender);
  if (const auto allowed = config.policies().Get(policy)->EvaluateSigners(signers); !allowed) {
    return Refuse(Status::kForbidden, allowed.error().message + ": permission denied");
  }
  // A policy may ask for no signature, but peers would refuse the whole block for ever.
  if (const auto well_formed = msp::CheckTransactionIsWellFormed(message.envelope); !well_formed) {
    return Refuse(Status::kBadRequest, "peers would refuse this envelope: " + well_formed.error().message);
  }
  return {};
}

Checked<void> CheckTransaction(const ChannelRules& rules, const Message& message, base::WallTime now,
                               KnownSenders& known) {
  if (message.type == ::common::CONFIG) {
    return Refuse(Status::kBadRequest, "message is of type that cannot be processed directly");
  }
  if (message.type == ::common::ORDERER_TRANSACTION) {
    return Refuse(Status::kBadRequest, "message is of type that is no longer supported");
  }
  if (rules.config->in_maintenance()) {
    return Refuse(Status::kServiceUnavailable, "normal transactions are rejected: maintenance mode");
  }
  return CheckWriter(rules, message, now, known);
}

base::Result<base::WallTime> CheckReader(const msp::ChannelConfig& config, const msp::SignedData& request) {
  const auto reader = config.msp_manager().Deserialize(request.identity);
  if (!reader) return std::unexpected(reader.error());
  const auto signers = msp::AcceptedSigners([&](const base::Bytes&) { return reader; }, std::array{request});
  GRAPEVINE_TRY(config.policies().Get(PolicyPath(config, "Readers"))->EvaluateSigners(signers));
  return (*reader)->not_after();
}

}  // namespace grapevine::ordering
