#include "reconfig/rehearsal.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "ordering/raft_metadata.h"
#include "reconfig/consensus.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ordering::ChannelRules;

namespace {

// Every member of the channel, and every later one, can read an update in its block.
Result<void> CheckNoPrivateKey(const ChannelRules& current, const ChannelRules& next, const SignedUpdate& update) {
  constexpr std::string_view kMark = "PRIVATE KEY-----";
  const auto has_key = [&](const ChannelRules& rules) {
    return rules.tree.SerializeAsString().contains(kMark) ||
           std::ranges::any_of(ListMsps(rules.tree.channel_group()), [](const auto& entry) {
             return !entry.second.signing_identity().private_signer().key_material().empty();
           });
  };
  if (has_key(current) || (!has_key(next) && !update.envelope.config_update().contains(kMark))) return {};
  return Fail(ErrorCode::kInvalid, "the update has a private key, which every member could read; replace that key");
}

// Returns the subjects of the CAs that an MSP has in two certificates with one key, each with its MSP id.
std::set<std::string> ListDoubledAuthorities(const ConfigGroup& channel) {
  std::set<std::string> doubled;
  for (const auto& [msp_id, definition] : ListMsps(channel)) {
    std::map<std::string, msp::CertificatePtr> first;
    for (const msp::CertificatePtr& one : ListAuthorities(definition, false)) {
      if (first.emplace(SubjectAndKeyOf(*one), one).first->second->tbs() != one->tbs())
        doubled.insert(fmt::format("'{}' of {}", one->subject_text(), msp_id));
    }
  }
  return doubled;
}

// An MSP refuses a certificate that has two chains.
Result<void> CheckNoDoubledAuthority(const ConfigGroup& current, const ConfigGroup& next) {
  const std::set<std::string> known = ListDoubledAuthorities(current);
  for (const std::string& name : ListDoubledAuthorities(next)) {
    if (known.contains(name)) continue;
    return Fail(ErrorCode::kInvalid,
                "the CA {} would have two certificates with one key, which makes the certificates that it issues "
                "invalid; replace the old one with `grapevine channel change msp FOLDER`",
                name);
  }
  return {};
}

Result<void> CheckConsenters(const ChannelRules& current, const ChannelRules& next, base::WallTime now) {
  const ConfigGroup& channel = next.tree.channel_group();
  const std::vector<Consenter> consenters = ListConsenters(channel);
  std::set<std::string> certificates;
  for (const Consenter& consenter : consenters) {
    if (certificates.insert(IsBft(channel) ? consenter.identity() : consenter.client_tls_cert()).second) continue;
    return Fail(ErrorCode::kInvalid, "{} has the certificate of another consenter", AddressOf(consenter));
  }
  if (!IsBft(channel)) {
    const auto usable = ordering::CheckRaftMetadata(next, now);
    return usable ? ordering::CheckAddedConsenters(current, next, now) : usable;
  }
  const auto& policies = ChildOf(channel, kOrdererGroup).policies();
  const auto policy = policies.find("BlockValidation");
  // Raft's orderers order the update that migrates to BFT, and do not check this.
  if (!IsBft(current.tree.channel_group()) || next.config->in_maintenance() ||
      (policy != policies.end() && policy->second.policy().value() == BftBlockValidation(consenters).value()))
    return {};
  return Fail(ErrorCode::kInvalid,
              "with BFT, {} must be the quorum of the consenters; `grapevine channel change orderer` writes both",
              kBlockValidationPath);
}

}  // namespace

Result<Rehearsal> Rehearse(const ChannelRules& current, const SignedUpdate& update, base::WallTime now) {
  ::common::Config tree;
  auto missing = msp::ApplyUpdate(*current.config, current.tree, update.envelope, update.content, tree);
  if (!missing)
    return base::Wrap(missing.error(), "the update does not fit configuration {} of channel {}",
                      current.tree.sequence(), current.config->channel_id());
  GRAPEVINE_TRY(CheckNoDoubledAuthority(current.tree.channel_group(), tree.channel_group()));
  auto next = ordering::MakeRules(current.config->channel_id(), std::move(tree), &current);
  auto legal = next ? msp::CheckSuccession(current.tree, (*next)->tree) : std::unexpected(next.error());
  if (legal) legal = CheckConsenters(current, **next, now);
  if (!legal) return base::Wrap(legal.error(), "orderers would refuse the new configuration");
  GRAPEVINE_TRY(CheckNoPrivateKey(current, **next, update));
  return Rehearsal{.next = std::move(*next), .missing = std::move(*missing)};
}

}  // namespace grapevine::tools::reconfig
