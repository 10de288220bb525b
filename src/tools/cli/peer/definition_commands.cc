// The commands of `peer lifecycle chaincode` that approve, commit and show definitions.
#include <fmt/ranges.h>

#include <map>
#include <utility>

#include "cli/peer/commands.h"
#include "cli/peer/lifecycle_query.h"
#include "cli/peer/submission.h"
#include "client/collections_file.h"
#include "client/lifecycle_client.h"
#include "client/policy_text.h"
#include "client/user_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<std::string> PolicyOfFlags(const ParsedCommand& flags) {
  const std::string text = flags.String("signature-policy");
  const std::string reference = flags.String("channel-config-policy");
  if (!text.empty() && !reference.empty()) {
    return Fail(ErrorCode::kInvalid, R"(cannot specify both "--signature-policy" and "--channel-config-policy")");
  }
  common::ApplicationPolicy policy;
  if (!reference.empty()) policy.set_channel_config_policy_reference(reference);
  if (!text.empty()) {
    auto parsed = ParsePolicyText(text);
    if (!parsed) return base::Wrap(parsed.error(), "invalid signature policy");
    *policy.mutable_signature_policy() = std::move(*parsed);
  }
  return policy.SerializeAsString();
}

Result<ChaincodeTerms> TermsOfFlags(const ParsedCommand& flags) {
  ChaincodeTerms terms;
  terms.set_name(flags.String("name"));
  terms.set_version(flags.String("version"));
  terms.set_sequence(flags.Int("sequence"));
  terms.set_endorsement_plugin(flags.String("endorsement-plugin"));
  terms.set_validation_plugin(flags.String("validation-plugin"));
  terms.set_init_required(flags.Bool("init-required"));
  GRAPEVINE_ASSIGN(auto&& policy, PolicyOfFlags(flags));
  terms.set_validation_parameter(std::move(policy));
  if (const std::string path = flags.String("collections-config"); !path.empty()) {
    const auto text = ReadUserFile(path, runtime::kTextFile);
    auto collections = text ? ParseCollections(*text) : text;
    if (!collections) return base::Wrap(collections.error(), "invalid collection configuration in file {}", path);
    terms.set_collections(std::move(*collections));
  }
  return terms;
}

Result<void> SubmitDefinition(PeerSession& session, const char* function, std::string argument) {
  GRAPEVINE_ASSIGN(const auto& endorsers, Endorsers::Connect(session, Endorsers::Count::kSeveral));
  GRAPEVINE_ASSIGN(const auto& orderers, Orderers::Connect(session, endorsers, "cli.lifecycle.chaincode"));
  const auto endorsed = endorsers.Propose(LifecycleRequest(session.channel(), function, std::move(argument)));
  if (!endorsed) return base::Wrap(endorsed.error(), "failed to endorse proposal");
  if (const protos::Response& first = endorsed->responses.front().response(); first.status() != common::SUCCESS) {
    return Fail(ErrorCode::kInvalid, "proposal failed with status: {} - {}", first.status(), first.message());
  }
  return SubmitEndorsed(session, *endorsed, endorsers, orderers);
}

Result<void> RunApprove(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& terms, TermsOfFlags(session.flags()));
  return SubmitDefinition(session, "ApproveChaincodeDefinitionForMyOrg",
                          ApprovalArgument(terms, session.flags().String("package-id")));
}

Result<void> RunCommit(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& terms, TermsOfFlags(session.flags()));
  return SubmitDefinition(session, "CommitChaincodeDefinition", terms.SerializeAsString());
}

template <typename Answer>
std::map<std::string, bool> SortedApprovals(const Answer& answer) {
  return {answer.approvals().begin(), answer.approvals().end()};
}

void ExplainMismatches(::lifecycle::CheckCommitReadinessResult& readiness) {
  const std::map<std::string, const char*> fields = {{"ChaincodeParameters", "Sequence, ChaincodeName"},
                                                     {"EndorsementInfo", "Version, InitRequired, EndorsementPlugin"},
                                                     {"ValidationInfo", "ValidationParameter, ValidationPlugin"},
                                                     {"Collections", "Collections"}};
  for (auto& [organization, mismatches] : *readiness.mutable_mismatches()) {
    for (std::string& item : *mismatches.mutable_items()) {
      if (fields.contains(item)) item += fmt::format(" (Check the {})", fields.at(item));
    }
  }
}

Result<void> RunCheckCommitReadiness(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& terms, TermsOfFlags(session.flags()));
  auto readiness =
      AskLifecycle<::lifecycle::CheckCommitReadinessResult>(session, "CheckCommitReadiness", terms.SerializeAsString());
  if (readiness && !session.flags().Bool("inspect")) readiness->clear_mismatches();
  if (readiness && session.wants_json()) ExplainMismatches(*readiness);
  return PrintAnswer(session, readiness, [&](const auto& answer) {
    std::string text = fmt::format(
        "Chaincode definition for chaincode '{}', version '{}', sequence '{}' on channel '{}' approval status by "
        "org:\n",
        terms.name(), terms.version(), terms.sequence(), session.channel());
    for (const auto& [organization, has_approved] : SortedApprovals(answer)) {
      text += fmt::format("{}: {}", organization, has_approved);
      const auto found = answer.mismatches().find(organization);
      if (found != answer.mismatches().end() && found->second.items_size() > 0) {
        text += fmt::format(" (mismatch: [{}])", fmt::join(found->second.items(), ", "));
      }
      text += '\n';
    }
    return text;
  });
}

template <typename Definition>
std::string ApprovedLine(const Definition& definition) {
  return fmt::format(
      "sequence: {}, version: {}, init-required: {}, package-id: {}, endorsement plugin: {}, validation plugin: {}\n",
      definition.sequence(), definition.version(), definition.init_required(),
      definition.source().local_package().package_id(), definition.endorsement_plugin(),
      definition.validation_plugin());
}

Result<void> RunQueryApproved(PeerSession& session) {
  ::lifecycle::QueryApprovedChaincodeDefinitionArgs question;
  question.set_name(session.flags().String("name"));
  question.set_sequence(session.flags().Int("sequence"));
  if (!question.name().empty()) {
    const auto one = AskLifecycle<::lifecycle::QueryApprovedChaincodeDefinitionResult>(
        session, "QueryApprovedChaincodeDefinition", question.SerializeAsString());
    return PrintAnswer(session, one, [&](const auto& answer) {
      return fmt::format("Approved chaincode definition for chaincode '{}' on channel '{}':\n{}", question.name(),
                         session.channel(), ApprovedLine(answer));
    });
  }
  if (question.sequence() != 0) {
    return Fail(ErrorCode::kInvalid,
                "Specifying parameter 'sequence' is invalid without parameter 'name'. Rerun the command with -n flag");
  }
  const auto all = AskLifecycle<::lifecycle::QueryApprovedChaincodeDefinitionsResult>(
      session, "QueryApprovedChaincodeDefinitions", "");
  return PrintAnswer(session, all, [&](const auto& answer) {
    std::string text = fmt::format("Approved chaincode definitions on channel '{}':\n", session.channel());
    for (const auto& definition : answer.approved_chaincode_definitions()) {
      text += fmt::format("name: {}, {}", definition.name(), ApprovedLine(definition));
    }
    return text;
  });
}

template <typename Definition>
std::string CommittedWords(const Definition& definition) {
  return fmt::format("Version: {}, Sequence: {}, Endorsement Plugin: {}, Validation Plugin: {}", definition.version(),
                     definition.sequence(), definition.endorsement_plugin(), definition.validation_plugin());
}

Result<void> RunQueryCommitted(PeerSession& session) {
  ::lifecycle::QueryChaincodeDefinitionArgs question;
  question.set_name(session.flags().String("name"));
  if (!question.name().empty()) {
    const auto one = AskLifecycle<::lifecycle::QueryChaincodeDefinitionResult>(session, "QueryChaincodeDefinition",
                                                                               question.SerializeAsString());
    return PrintAnswer(session, one, [&](const auto& answer) {
      std::vector<std::string> approvals;
      for (const auto& [organization, has_approved] : SortedApprovals(answer)) {
        approvals.push_back(fmt::format("{}: {}", organization, has_approved));
      }
      return fmt::format("Committed chaincode definition for chaincode '{}' on channel '{}':\n{}, Approvals: [{}]\n",
                         question.name(), session.channel(), CommittedWords(answer), fmt::join(approvals, ", "));
    });
  }
  const auto all = AskLifecycle<::lifecycle::QueryChaincodeDefinitionsResult>(session, "QueryChaincodeDefinitions", "");
  return PrintAnswer(session, all, [&](const auto& answer) {
    std::string text = fmt::format("Committed chaincode definitions on channel '{}':\n", session.channel());
    for (const auto& definition : answer.chaincode_definitions()) {
      text += fmt::format("Name: {}, {}\n", definition.name(), CommittedWords(definition));
    }
    return text;
  });
}

constexpr PeerFlag kSequenceFlag{"sequence", 0, FlagKind::kInt, "Number of the definition, from 1 on"};

std::vector<PeerFlag> WithDefinitionFlags(std::vector<PeerFlag> flags) {
  flags.insert(
      flags.end(),
      {kUpperChannelFlag,
       kChaincodeNameFlag.Required("The required parameter 'name' is empty. Rerun the command with -n flag"),
       {"version", 'v', FlagKind::kString, "Version of the chaincode", "",
        "The required parameter 'version' is empty. Rerun the command with -v flag"},
       kSequenceFlag.Required("The required parameter 'sequence' is empty. Rerun the command with --sequence flag"),
       {"signature-policy", 0, FlagKind::kString, R"js(Endorsement policy, as "OR('Org1MSP.peer','Org2MSP.peer')")js"},
       {"channel-config-policy", 0, FlagKind::kString,
        "Endorsement policy, as the path of one of the channel's policies"},
       {"collections-config", 0, FlagKind::kString, "JSON file with the private data collections"},
       {"init-required", 0, FlagKind::kBool, "The first call must have --isInit"},
       {"endorsement-plugin", 'E', FlagKind::kString, "Name of the endorsement plugin"},
       {"validation-plugin", 'V', FlagKind::kString, "Name of the validation plugin"}});
  return WithEndorserFlags(std::move(flags));
}

}  // namespace

std::vector<PeerCommand> DefinitionCommands() {
  const PeerFlag package{"package-id", 0, FlagKind::kString, "The installed package that the organisation runs"};
  const PeerFlag inspect{"inspect", 0, FlagKind::kBool, "Show where an organisation's approval differs"};
  return {
      {"approveformyorg", "Approve a definition for the user's organisation", "",
       WithWaitFlags(WithDefinitionFlags({package}), true), RunApprove},
      {"checkcommitreadiness", "Show which organisations have approved a definition", "",
       WithDefinitionFlags({kOutputFormatFlag, inspect}), RunCheckCommitReadiness},
      {"commit", "Put an approved definition into force", "", WithWaitFlags(WithDefinitionFlags({}), true), RunCommit},
      {"queryapproved", "Show what the peer's organisation has approved", "",
       WithEndorserFlags({kUpperChannelFlag, kChaincodeNameFlag, kSequenceFlag, kOutputFormatFlag}), RunQueryApproved},
      {"querycommitted", "Show the definitions that are in force", "",
       WithEndorserFlags(
           {kUpperChannelFlag.Required("channel name must be specified"), kChaincodeNameFlag, kOutputFormatFlag}),
       RunQueryCommitted}};
}

}  // namespace grapevine::tools
