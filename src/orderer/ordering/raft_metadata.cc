#include "ordering/raft_metadata.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "base/duration.h"
#include "base/utc_time.h"
#include "orderer/configuration.pb.h"
#include "orderer/etcdraft/configuration.pb.h"
#include "ordering/config_tree.h"
#include "ordering/decode.h"

namespace grapevine::ordering {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Fabric minds the validity period only for a consenter that an update adds.
enum class ConsenterAge { kKnown, kAdded };

std::optional<::etcdraft::ConfigMetadata> RaftMetadataOf(const ChannelRules& rules) {
  const auto consensus =
      ValueOf<::orderer::ConsensusType>(ChildOf(rules.tree.channel_group(), kOrdererGroup), kConsensusTypeValue);
  ::etcdraft::ConfigMetadata metadata;
  if (!Decode(consensus.metadata(), metadata)) return std::nullopt;
  return metadata;
}

Result<void> CheckRaftOptions(const ::etcdraft::ConfigMetadata& metadata) {
  if (!metadata.has_options()) return Fail(ErrorCode::kInvalid, "nil Raft config metadata options");
  const ::etcdraft::Options& options = metadata.options();
  if (options.heartbeat_tick() == 0 || options.election_tick() == 0 || options.max_inflight_blocks() == 0) {
    return Fail(ErrorCode::kInvalid,
                "none of HeartbeatTick ({}), ElectionTick ({}) and MaxInflightBlocks ({}) can be zero",
                options.heartbeat_tick(), options.election_tick(), options.max_inflight_blocks());
  }
  if (options.election_tick() <= options.heartbeat_tick()) {
    return Fail(ErrorCode::kInvalid, "ElectionTick ({}) must be greater than HeartbeatTick ({})",
                options.election_tick(), options.heartbeat_tick());
  }
  const std::string& text = options.tick_interval();
  const auto interval = base::ParseDuration(text);
  if (interval == base::Duration::zero()) return Fail(ErrorCode::kInvalid, "TickInterval cannot be zero");
  if (interval && !base::LacksUnit(text) && !text.contains(' ')) return {};
  return Fail(ErrorCode::kInvalid, "failed to parse TickInterval ({}) to time duration: write it like 500ms", text);
}

bool IsValidAt(const msp::Certificate& certificate, base::WallTime now) {
  return certificate.not_before() <= now && now <= certificate.not_after();
}

std::unexpected<base::Error> OutsideValidity(const msp::Certificate& certificate, base::WallTime now) {
  return Fail(ErrorCode::kInvalid,
              "x509: certificate has expired or is not yet valid: '{}' is valid from {} to {}, not at {}",
              certificate.subject_text(), base::FormatRfc3339(certificate.not_before()),
              base::FormatRfc3339(certificate.not_after()), base::FormatRfc3339(now));
}

// One step of the chain is enough, because an MSP is only set up if its intermediate TLS CAs lead to its roots.
Result<void> CheckConsenterCertificate(const msp::Certificate& certificate, const msp::ChannelConfig& config,
                                       base::WallTime now, ConsenterAge age) {
  if (!IsValidAt(certificate, now)) {
    if (age == ConsenterAge::kKnown) return {};
    return OutsideValidity(certificate, now);
  }
  Result<void> outcome =
      Fail(ErrorCode::kInvalid,
           "x509: certificate signed by unknown authority: no TLS CA of the orderer organisations has "
           "issued '{}'; a CA must stay in the configuration until no consenter's certificate is from it",
           certificate.subject_text());
  for (const auto& [name, organization] : config.orderer_organizations()) {
    for (const msp::CertificatePtr& authority : organization.tls_authorities) {
      if (authority->subject() != certificate.issuer() || !certificate.CheckSignatureFrom(*authority)) continue;
      if (age == ConsenterAge::kKnown || IsValidAt(*authority, now)) return {};
      outcome = OutsideValidity(*authority, now);
    }
  }
  return outcome;
}

Result<void> CheckConsenter(const ::etcdraft::Consenter& consenter, const msp::ChannelConfig& config,
                            base::WallTime now, ConsenterAge age) {
  for (const auto& [role, pem] :
       {std::pair("client", &consenter.client_tls_cert()), std::pair("server", &consenter.server_tls_cert())}) {
    const auto certificate = msp::Certificate::FromPem(*pem);
    const auto checked =
        certificate ? CheckConsenterCertificate(**certificate, config, now, age) : std::unexpected(certificate.error());
    if (checked) continue;
    return base::Wrap(checked.error(), "consenter {}:{} has invalid certificate{}: {} tls {} cert", consenter.host(),
                      consenter.port(), age == ConsenterAge::kAdded ? "s" : "", certificate ? "verifying" : "parsing",
                      role);
  }
  return {};
}

}  // namespace

Result<void> CheckRaftMetadata(const ChannelRules& rules, base::WallTime now) {
  if (rules.config->consensus_type() != kRaftType) return {};
  const auto metadata = RaftMetadataOf(rules);
  if (!metadata)
    return Fail(ErrorCode::kInvalid, "failed to unmarshal etcdraft metadata configuration: {}", kMalformed);
  GRAPEVINE_TRY(CheckRaftOptions(*metadata));
  for (const ::etcdraft::Consenter& consenter : metadata->consenters()) {
    GRAPEVINE_TRY(CheckConsenter(consenter, *rules.config, now, ConsenterAge::kKnown));
  }
  return {};
}

Result<void> CheckAddedConsenters(const ChannelRules& current, const ChannelRules& next, base::WallTime now) {
  if (next.config->consensus_type() != kRaftType) return {};
  const auto before = RaftMetadataOf(current).value_or(::etcdraft::ConfigMetadata());
  const auto after = RaftMetadataOf(next).value_or(::etcdraft::ConfigMetadata());
  for (const ::etcdraft::Consenter& consenter : after.consenters()) {
    const auto is_same = [&](const ::etcdraft::Consenter& known) {
      return known.client_tls_cert() == consenter.client_tls_cert();
    };
    if (std::ranges::any_of(before.consenters(), is_same)) continue;
    GRAPEVINE_TRY(CheckConsenter(consenter, *next.config, now, ConsenterAge::kAdded));
  }
  return {};
}

}  // namespace grapevine::ordering
