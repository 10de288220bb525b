#include "reconfig/user_rehearsal.h"

#include <algorithm>
#include <array>

#include "client/printable.h"
#include "client/unknown_outcome.h"
#include "reconfig/config_parts.h"
#include "reconfig/rehearsal.h"

namespace grapevine::tools::reconfig {

std::string WritersPath(const ordering::ChannelRules& current) {
  return current.config->in_maintenance() ? "/Channel/Orderer/Writers" : kWritersPath;
}

base::Result<UserRehearsal> RehearseAsUser(ChannelAccess& access, const ordering::ChannelRules& current,
                                           const SignedUpdate& update, bool is_from_file) {
  auto rehearsal = Rehearse(current, update, access.now());
  if (!rehearsal && is_from_file) {
    return WithAdvice(
        rehearsal.error(),
        "No signature mends this file. If the channel has changed since it was written, make the change again");
  }
  GRAPEVINE_TRY(rehearsal);
  const msp::ChannelConfig& config = *current.config;
  const auto user = config.msp_manager().Deserialize(access.user().identity());
  if (const auto valid = user ? (*user)->validation() : std::unexpected(user.error()); !valid)
    return base::Wrap(valid.error(), "this user is no administrator in channel {}", access.channel());
  const bool counts = IsAdministrator(config, **user) || CountsFor(current, **user, rehearsal->missing);
  // Any writer can submit a file that has its signatures.
  if (!counts && !(is_from_file && rehearsal->missing.empty())) {
    return base::Fail(base::ErrorCode::kDenied, "{} is no administrator; name an administrator's MSP folder with --msp",
                      Printable(NameOf(**user)));
  }

  UserRehearsal result;
  result.next = rehearsal->next;
  result.user_name = NameOf(**user);
  result.signers = ListSigners(config, update.envelope);
  result.void_signatures = static_cast<std::size_t>(update.envelope.signatures().size()) - result.signers.size();
  for (const msp::IdentityPtr& signer : result.signers) result.signed_by.push_back(NameOf(*signer));
  result.signs = counts && std::ranges::none_of(result.signers, [&](const msp::IdentityPtr& signer) {
                   return signer->msp_id() == (*user)->msp_id() && signer->identifier() == (*user)->identifier();
                 });
  if (result.signs) result.signers.push_back(*user);
  result.is_writer = config.policies().Get(WritersPath(current))->EvaluateSigners(std::array{*user}).has_value();

  std::vector<msp::MissingSignatures>& missing = rehearsal->missing;
  std::erase_if(missing, [&](const msp::MissingSignatures& element) {
    return config.policies().Get(element.policy)->EvaluateSigners(result.signers).has_value();
  });
  for (const msp::MissingSignatures& element : missing) result.missing.insert(element.policy);
  if (!missing.empty()) result.further = FindFurtherSigners(current, result.signers, missing);
  return result;
}

Harm FindHarmInNetwork(ChannelAccess& access, const ordering::ChannelRules& current, const SignedUpdate& update,
                       const UserRehearsal& rehearsal) {
  Surroundings known{.signers = rehearsal.signers};
  if (update.content.write_set().groups().contains(kOrdererGroup)) known.block_signers = access.FindBlockSigners();
  if (LosesOrganization(current, *rehearsal.next)) known.chaincodes = access.FindChaincodes();
  return FindHarm(current, *rehearsal.next, known);
}

}  // namespace grapevine::tools::reconfig
