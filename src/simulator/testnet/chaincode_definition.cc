#include "testnet/chaincode_definition.h"

#include <fmt/format.h>

#include "common/policies.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "testnet/encoding.h"
#include "testnet/results.h"

namespace grapevine::testnet {
namespace {

constexpr char kLifecycle[] = "_lifecycle";
constexpr char kVersion[] = "1";
constexpr int kSequence = 1;
constexpr char kEndorsementPolicy[] = "/Channel/Application/Endorsement";

std::string FieldKey(const std::string& chaincode, const char* field) {
  return fmt::format("namespaces/fields/{}/{}", chaincode, field);
}

std::string MetadataKey(const std::string& chaincode) { return "namespaces/metadata/" + chaincode; }

std::string Data(std::string content) {
  lifecycle::StateData data;
  data.set_bytes(std::move(content));
  return Encode(data);
}

std::string EndorsementInfo() {
  lifecycle::ChaincodeEndorsementInfo info;
  info.set_version(kVersion);
  info.set_endorsement_plugin("escc");
  return Data(Encode(info));
}

std::string ValidationInfo() {
  common::ApplicationPolicy policy;
  policy.set_channel_config_policy_reference(kEndorsementPolicy);
  lifecycle::ChaincodeValidationInfo info;
  info.set_validation_plugin("vscc");
  info.set_validation_parameter(Encode(policy));
  return Data(Encode(info));
}

std::string Sequence() {
  lifecycle::StateData data;
  data.set_int64(kSequence);
  return Encode(data);
}

std::string Metadata() {
  lifecycle::StateMetadata metadata;
  metadata.set_datatype("ChaincodeDefinition");
  for (const char* field : {"Sequence", "EndorsementInfo", "ValidationInfo", "Collections"}) metadata.add_fields(field);
  return Encode(metadata);
}

}  // namespace

std::string SequenceKey(const std::string& chaincode) { return FieldKey(chaincode, "Sequence"); }

Invocation CommitDefinition(const std::string& chaincode, const std::vector<std::string>& organizations,
                            const std::string& collections) {
  Results results;
  results["lscc"].reads[chaincode];  // where older channels define chaincodes
  NamespaceResults& definition = results[kLifecycle];
  definition.reads = {{SequenceKey(chaincode), {}}, {MetadataKey(chaincode), {}}};
  definition.writes = {{MetadataKey(chaincode), Metadata()},
                       {SequenceKey(chaincode), Sequence()},
                       {FieldKey(chaincode, "EndorsementInfo"), EndorsementInfo()},
                       {FieldKey(chaincode, "ValidationInfo"), ValidationInfo()},
                       {FieldKey(chaincode, "Collections"), Data(collections)}};
  const std::string approved = fmt::format("{}#{}", chaincode, kSequence);
  for (const std::string& organization : organizations) {
    definition.private_reads["_implicit_org_" + organization] = {{MetadataKey(approved), {}},
                                                                 {FieldKey(approved, "EndorsementInfo"), {}},
                                                                 {FieldKey(approved, "ValidationInfo"), {}},
                                                                 {FieldKey(approved, "Collections"), {}}};
  }
  lifecycle::CheckCommitReadinessArgs arguments;  // CommitChaincodeDefinition has the same fields
  arguments.set_sequence(kSequence);
  arguments.set_name(chaincode);
  arguments.set_version(kVersion);
  arguments.set_collections(collections);
  return {.chaincode = kLifecycle,
          .version = "syscc",
          .arguments = {"CommitChaincodeDefinition", Encode(arguments)},
          .results = Encode(results)};
}

}  // namespace grapevine::testnet
