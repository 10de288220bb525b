#include "client/lifecycle_client.h"

#include <algorithm>
#include <cstdint>

#include "base/error_texts.h"
#include "client/policy_text.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Several messages of the lifecycle have the same fields under other numbers.
template <typename To, typename From>
To CopyTerms(const std::string& name, const From& from) {
  To to;
  to.set_name(name);
  to.set_sequence(from.sequence());
  to.set_version(from.version());
  to.set_endorsement_plugin(from.endorsement_plugin());
  to.set_validation_plugin(from.validation_plugin());
  to.set_validation_parameter(from.validation_parameter());
  to.set_collections(from.collections());
  to.set_init_required(from.init_required());
  return to;
}

}  // namespace

ChaincodeTerms DefaultTerms(const std::string& name) {
  common::ApplicationPolicy policy;
  policy.set_channel_config_policy_reference(kDefaultEndorsementPolicy);
  ChaincodeTerms terms;
  terms.set_name(name);
  terms.set_version("1.0");
  terms.set_endorsement_plugin("escc");
  terms.set_validation_plugin("vscc");
  terms.set_validation_parameter(policy.SerializeAsString());
  return terms;
}

std::string ApplicationPolicyText(const std::string& bytes) {
  common::ApplicationPolicy policy;
  policy.ParseFromString(bytes);
  return policy.has_signature_policy() ? PolicyText(policy.signature_policy())
                                       : policy.channel_config_policy_reference();
}

std::string ApprovalArgument(const ChaincodeTerms& terms, const std::string& package_id) {
  auto approval = CopyTerms<::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs>(terms.name(), terms);
  approval.mutable_source()->mutable_unavailable();
  if (!package_id.empty()) approval.mutable_source()->mutable_local_package()->set_package_id(package_id);
  return approval.SerializeAsString();
}

template <typename Answer>
Result<Answer> LifecycleClient::Ask(const std::string& channel, const char* function, std::string argument) {
  GRAPEVINE_ASSIGN(const auto& payload, peer_.Propose(LifecycleRequest(channel, function, std::move(argument))));
  return ReadLifecycleAnswer<Answer>(function, payload);
}

Result<void> LifecycleClient::Submit(const char* function, std::string argument, std::vector<std::string> endorsers) {
  ChaincodeRequest request = LifecycleRequest(channel_, function, std::move(argument));
  request.organizations = std::move(endorsers);
  GRAPEVINE_ASSIGN(const auto& committed, peer_.Submit(request));
  if (committed.code == 0) return {};
  return Fail(ErrorCode::kInvalid, "{} is invalid in block {}: {}", function, committed.block,
              validation::CodeName(static_cast<std::uint8_t>(committed.code)));
}

Result<std::vector<std::string>> LifecycleClient::Installed() {
  GRAPEVINE_ASSIGN(const auto& answer,
                   Ask<::lifecycle::QueryInstalledChaincodesResult>("", "QueryInstalledChaincodes", ""));
  std::vector<std::string> ids;
  for (const auto& package : answer.installed_chaincodes()) ids.push_back(package.package_id());
  return ids;
}

Result<std::vector<std::string>> LifecycleClient::Defined() {
  GRAPEVINE_ASSIGN(const auto& answer,
                   Ask<::lifecycle::QueryChaincodeDefinitionsResult>(channel_, "QueryChaincodeDefinitions", ""));
  std::vector<std::string> names;
  for (const auto& definition : answer.chaincode_definitions()) names.push_back(definition.name());
  std::ranges::sort(names);
  return names;
}

Result<std::optional<LifecycleClient::Committed>> LifecycleClient::FindCommitted(const std::string& name) {
  ::lifecycle::QueryChaincodeDefinitionArgs question;
  question.set_name(name);
  const auto answer = Ask<::lifecycle::QueryChaincodeDefinitionResult>(channel_, "QueryChaincodeDefinition",
                                                                       question.SerializeAsString());
  if (!answer && answer.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!answer) return std::unexpected(answer.error());
  return Committed{.terms = CopyTerms<ChaincodeTerms>(name, *answer),
                   .approvals = {answer->approvals().begin(), answer->approvals().end()}};
}

Result<std::optional<LifecycleClient::Approved>> LifecycleClient::FindApproved(const std::string& name,
                                                                               std::int64_t sequence) {
  ::lifecycle::QueryApprovedChaincodeDefinitionArgs question;
  question.set_name(name);
  question.set_sequence(sequence);
  const auto answer = Ask<::lifecycle::QueryApprovedChaincodeDefinitionResult>(
      channel_, "QueryApprovedChaincodeDefinition", question.SerializeAsString());
  // Peers have no status of its own for an approval that is not there.
  if (!answer && answer.error().message.contains(texts::kNoApproval)) return std::nullopt;
  if (!answer) return std::unexpected(answer.error());
  return Approved{.terms = CopyTerms<ChaincodeTerms>(name, *answer),
                  .package_id = answer->source().local_package().package_id()};
}

Result<LifecycleClient::Readiness> LifecycleClient::CheckReadiness(const ChaincodeTerms& terms) {
  GRAPEVINE_ASSIGN(const auto& answer, Ask<::lifecycle::CheckCommitReadinessResult>(channel_, "CheckCommitReadiness",
                                                                                    terms.SerializeAsString()));
  Readiness readiness{.approvals = {answer.approvals().begin(), answer.approvals().end()},
                      .mismatches = {},
                      .reports_mismatches = !answer.mismatches().empty()};
  for (const auto& [msp_id, parts] : answer.mismatches()) {
    // A peer names the whole record if the organisation has no approval for this sequence.
    if (parts.items().empty() || parts.items(0) == "ChaincodeParameters") continue;
    readiness.mismatches[msp_id] = {parts.items().begin(), parts.items().end()};
  }
  return readiness;
}

Result<std::string> LifecycleClient::Download(const std::string& package_id) {
  ::lifecycle::GetInstalledChaincodePackageArgs question;
  question.set_package_id(package_id);
  GRAPEVINE_ASSIGN(const auto& answer, Ask<::lifecycle::GetInstalledChaincodePackageResult>(
                                           "", "GetInstalledChaincodePackage", question.SerializeAsString()));
  return answer.chaincode_install_package();
}

Result<void> LifecycleClient::Install(std::string package) {
  ::lifecycle::InstallChaincodeArgs arguments;
  arguments.set_chaincode_install_package(std::move(package));
  const auto answer = Ask<::lifecycle::InstallChaincodeResult>("", "InstallChaincode", arguments.SerializeAsString());
  if (!answer) return std::unexpected(answer.error());
  return {};
}

Result<void> LifecycleClient::Approve(const ChaincodeTerms& terms, const std::string& package_id) {
  return Submit("ApproveChaincodeDefinitionForMyOrg", ApprovalArgument(terms, package_id), {peer_.profile().msp_id});
}

Result<void> LifecycleClient::Commit(const ChaincodeTerms& terms, std::vector<std::string> endorsers) {
  return Submit("CommitChaincodeDefinition", terms.SerializeAsString(), std::move(endorsers));
}

}  // namespace grapevine::tools
