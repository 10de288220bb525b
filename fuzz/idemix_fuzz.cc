// Idemix definitions, identities, signatures and principals: no input may do more than fail. An input has a serialised
// identity, a message, a signature, a principal and an IdemixMSPConfig.
#include <string>
#include <string_view>
#include <vector>

#include "msp/idemix/member.h"
#include "msp/idemix_vectors.h"
#include "msp/msp_principal.pb.h"
#include "target.h"

namespace grapevine::fuzz {
namespace {

using msp::idemix::DecodedMessage;
using msp::idemix::MessageType;

msp::MspManagerPtr ManagerOf(const std::string& config) {
  return msp::MspManager::Create({msp::Msp::CreateIdemix("Org3MSP", config, msp::MspVersion::kV1_4_3)}).value();
}

void CheckEncoding(MessageType type, const std::string& encoded) {
  const auto message = DecodedMessage::Decode(type, encoded);
  if (!message) return;
  const auto again = DecodedMessage::Decode(type, message->encoded());
  Require(again && again->encoded() == message->encoded(), "a message that was encoded again stays as it is");
}

}  // namespace

bool Fuzz(std::string_view input) {
  static const msp::MspManagerPtr kUsualManager = ManagerOf(msp::IdemixConfig());
  const std::string serialized = TakePart(input);
  const std::string message = TakePart(input);
  const std::string signature = TakePart(input);
  ::common::MSPPrincipal principal;
  (void)principal.ParseFromString(TakePart(input));
  const std::string config = TakePart(input);
  if (const auto fields = wire::ReadFlat(config)) CheckEncoding(MessageType::kIssuerKey, std::string(fields->bytes[2]));
  CheckEncoding(MessageType::kSignature, signature);
  const msp::MspManagerPtr manager = config.empty() ? kUsualManager : ManagerOf(config);
  const msp::Msp& organization = *manager->Find("Org3MSP");
  Require(organization.CheckIssuerKey() || !organization.troubles().empty(), "a key that fails is a trouble");
  const auto identity = manager->Deserialize(serialized);
  if (!identity) return false;
  Require(msp::idemix::MayBeAnonymous(serialized), "every proof waits for a turn");
  const auto claims = msp::idemix::Claims::Read(msp::ParseSerializedIdentity(serialized)->id_bytes);
  Require(claims, "an identity has claims");
  CheckEncoding(MessageType::kProof, claims->proof);
  const auto signs = (*identity)->Verify(message, signature);
  Require(signs || !signs.error().message.empty(), "a refusal has a reason");
  const bool satisfies = manager->CheckPrincipal(**identity, principal).has_value();
  Require(!satisfies || (*identity)->validation(), "only a valid identity satisfies a principal");
  return true;
}

std::vector<std::string> Seeds() {
  const nlohmann::json principals = msp::ReadIdemixFile("principals.json").at("principals");
  const nlohmann::json organizations = msp::ReadIdemixFile("organisations.json");
  std::vector<std::string> seeds;
  const nlohmann::json rows = msp::ReadIdemixFile("signatures.json");
  // Every fourth row is enough to start from, and keeps a run of a few seconds short.
  for (std::size_t i = 0; i < rows.size(); i += 4) {
    const nlohmann::json& row = rows[i];
    if (row.at("decodes") == false) continue;
    const std::string organization = row.at("organisation");
    seeds.push_back(JoinParts(
        {msp::IdemixBytes(row, "identity"), msp::IdemixBytes(row, "message"), msp::IdemixBytes(row, "signature"),
         msp::IdemixBytes(principals[seeds.size() % principals.size()], "principal"),
         organization == "main" ? "" : msp::IdemixConfigIn(msp::IdemixRow(organizations, organization))}));
  }
  return seeds;
}

}  // namespace grapevine::fuzz
