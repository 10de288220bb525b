#include "msp/default_policies.h"

#include <cstdint>

#include "common/policies.pb.h"
#include "msp/msp_principal.pb.h"

namespace grapevine::msp {

std::string EncodeMembersPolicy(std::size_t count, const std::vector<std::string>& msp_ids) {
  ::common::SignaturePolicyEnvelope envelope;
  auto& rule = *envelope.mutable_rule()->mutable_n_out_of();
  rule.set_n(static_cast<std::int32_t>(count));
  for (const std::string& msp_id : msp_ids) {
    rule.add_rules()->set_signed_by(envelope.identities_size());
    ::common::MSPRole member;
    member.set_msp_identifier(msp_id);
    member.set_role(::common::MSPRole::MEMBER);
    envelope.add_identities()->set_principal(member.SerializeAsString());
  }
  return envelope.SerializeAsString();
}

}  // namespace grapevine::msp
