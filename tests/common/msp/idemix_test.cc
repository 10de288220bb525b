// Idemix MSPs give Fabric's verdicts on keys, identities, signatures and principals (tests/data/idemix/README.md).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "msp/fixture_network.h"
#include "msp/idemix/member.h"
#include "msp/idemix_vectors.h"
#include "msp/msp_message_crypto.h"
#include "msp/msp_principal.pb.h"
#include "msp/virtual_node.h"
#include "testnet/block_maker.h"

namespace grapevine::msp {
namespace {

using ::testing::HasSubstr;

class IdemixTest : public ::testing::Test {
 protected:
  const MspManager& ManagerOf(const std::string& organization, MspVersion version = MspVersion::kV1_4_3) {
    MspManagerPtr& manager = managers_[{organization, version}];
    if (manager == nullptr) {
      const std::string config = IdemixConfigIn(IdemixRow(organizations_, organization));
      manager = MspManager::Create({Msp::CreateIdemix("Org3MSP", config, version)}).value();
    }
    return *manager;
  }
  base::Result<IdentityPtr> IdentityIn(const nlohmann::json& row) {
    return ManagerOf(row.at("organisation")).Deserialize(IdemixBytes(row, "identity"));
  }
  static const nlohmann::json& Vectors() {
    static const nlohmann::json kRows = ReadIdemixFile("signatures.json");
    return kRows;
  }
  // Returns why a request with this row's identity and signature is refused, or nothing.
  std::string RefusalOf(const std::string& name) {
    const nlohmann::json& row = IdemixRow(Vectors(), name);
    const auto identity = IdentityIn(row);
    if (!identity) return identity.error().message;
    base::Result<void> good = (*identity)->validation();
    if (good) good = (*identity)->Verify(IdemixBytes(row, "message"), IdemixBytes(row, "signature"));
    return good ? "" : good.error().message;
  }

  const nlohmann::json organizations_ = ReadIdemixFile("organisations.json");
  std::map<std::pair<std::string, MspVersion>, MspManagerPtr> managers_;
};

// Only older releases load this key. All its proofs have a point at infinity, so it fails its check here.
constexpr char kIssuerWithSecretZero[] = "secret 0, so W at infinity";

TEST_F(IdemixTest, EveryVectorHasFabricsVerdict) {
  ASSERT_EQ(Vectors().size(), 197U);
  for (const nlohmann::json& row : Vectors()) {
    if (row.at("organisation") == kIssuerWithSecretZero) continue;
    SCOPED_TRACE(row.at("name").get<std::string>());
    const auto identity = IdentityIn(row);
    ASSERT_EQ(identity.has_value(), row.at("decodes").get<bool>());
    if (!identity) continue;
    EXPECT_TRUE(idemix::MayBeAnonymous(IdemixBytes(row, "identity")));
    EXPECT_EQ((*identity)->identifier(), row.at("identifier").get<std::string>());
    EXPECT_EQ((*identity)->validation().has_value(), row.at("valid").get<bool>());
    EXPECT_EQ((*identity)->Verify(IdemixBytes(row, "message"), IdemixBytes(row, "signature")).has_value(),
              row.at("verifies").get<bool>());
  }
}

TEST_F(IdemixTest, ADefinitionIsUsableIfAReleaseLoadsItAndIsATroubleUnlessTheNewestDoes) {
  // Fabric refuses these for parts of the definition that Msp::CreateIdemix does not read.
  const std::set<std::string> with_good_keys = {"with a signer of another OU", "with an empty signer", "MSP type 2"};
  for (const nlohmann::json& row : organizations_) {
    const std::string name = row.at("name");
    SCOPED_TRACE(name);
    const Msp& msp = *ManagerOf(name).Find("Org3MSP");
    const bool is_current = (row.at("accepted") == true && name != "a key on BN254") || with_good_keys.contains(name);
    const bool is_outdated = row.value("fabric_2_5", false) && name != kIssuerWithSecretZero;
    EXPECT_EQ(msp.CheckIssuerKey().has_value(), is_current || is_outdated);
    if (is_current) {
      EXPECT_THAT(msp.troubles(), ::testing::IsEmpty());
    } else {
      EXPECT_THAT(msp.troubles(), ::testing::ElementsAre(HasSubstr(is_outdated ? "only Fabric 3.1.5 and earlier"
                                                                               : "key fails its check")));
    }
  }
  EXPECT_THAT(ManagerOf("a key on BN254").Find("Org3MSP")->troubles().at(0), HasSubstr("curve_id is \"BN254\""));
}

TEST_F(IdemixTest, AGoodSignatureOfAnEpochIsRememberedOnceInAllItsEncodings) {
  const auto remembered_after = [&](const char* row) {
    return IdentityIn(IdemixRow(Vectors(), row)).value()->idemix()->organization->revocation->remembered();
  };
  EXPECT_EQ(remembered_after("revocation: by another key"), 0U);
  EXPECT_EQ(remembered_after("revocation: signature with low s"), 1U);
  EXPECT_EQ(remembered_after("revocation: signature with high s"), 1U);
  EXPECT_EQ(remembered_after("revocation: signature with a byte behind s"), 1U);
  EXPECT_THAT(RefusalOf("revocation: signature of epoch 0 for epoch 1"), HasSubstr("not signed"));
  EXPECT_EQ(remembered_after("revocation: epoch 7 in epoch 0"), 2U);
}

TEST_F(IdemixTest, PrincipalsAreSatisfiedAsAtFabric) {
  const nlohmann::json file = ReadIdemixFile("principals.json");
  for (const auto& [version, column] :
       {std::pair(MspVersion::kV1_1, "satisfied_in_1.1"), std::pair(MspVersion::kV1_4_3, "satisfied_in_1.4.3"),
        std::pair(MspVersion::kV3_0, "satisfied_in_1.4.3")}) {
    const MspManager& manager = ManagerOf("main", version);
    for (const nlohmann::json& who : file.at("identities")) {
      const IdentityPtr identity = manager.Deserialize(IdemixBytes(who, "identity")).value();
      for (const nlohmann::json& row : file.at("principals")) {
        ::common::MSPPrincipal principal;
        ASSERT_TRUE(principal.ParseFromString(IdemixBytes(row, "principal")));
        EXPECT_EQ(manager.CheckPrincipal(*identity, principal).has_value(),
                  row.at(column).get<std::set<std::string>>().contains(who.at("name")))
            << who.at("name") << " as " << row.at("name") << ", " << column;
      }
    }
  }
}

TEST_F(IdemixTest, RequestsOfHonestSignersAreAccepted) {
  for (const char* name : {"library: member", "library: admin", "Java SDK 2.2.26: member", "Java SDK 2.2.26: admin"}) {
    EXPECT_EQ(RefusalOf(name), "") << name;
  }
}

TEST_F(IdemixTest, ARefusedRequestNamesItsCause) {
  const std::map<std::string, std::string> causes = {
      {"identity: not the proof's pseudonym, other secret", "made for another pseudonym"},
      {"identity: pseudonym (0, 1), signed for infinity", "not a point of the curve"},
      {"role: certified 1, claimed 4", "its role 4 is none of"},
      {"revocation: epoch 0 in epoch 1", "is of epoch 0, but its organisation is in epoch 1"},
      {"revocation: by another key", "not signed by the organisation's revocation key"},
      {"proof: nonce r, hashed as r", "not below the order"},
      {"proof: revocation_alg 1", "revocation algorithm 1 is unknown"},
      {"proof: no credential, so that only the pairing fails", "no credential that the issuer has signed"},
      {"proof: c altered", "proof does not hold"},
      {"identity: pseudonym split 1 + 63", "have 1 and 63 bytes"},
      {"identity: role does not decode", "its role"},
      {"signature: cut short", "signature is malformed"},
      {"signature: of another message", "signature does not hold"}};
  for (const auto& [name, cause] : causes) EXPECT_THAT(RefusalOf(name), HasSubstr(cause)) << name;
}

TEST_F(IdemixTest, AnAnonymousIdentityAnswersEveryReleasedMethod) {
  const nlohmann::json& row = Vectors().front();
  const IdentityPtr identity = IdentityIn(row).value();
  EXPECT_EQ(identity->not_after(), base::WallTime::max());
  EXPECT_EQ(identity->organizational_units().at(0).name, "unit");
  EXPECT_EQ(identity->certificate(), nullptr);
  EXPECT_FALSE(identity->key().Verify(IdemixBytes(row, "signature"), IdemixBytes(row, "message")));
  // An X.509 MSP with the same id must not look for the certificate.
  ::common::MSPPrincipal admin;
  admin.set_principal(wire::FieldWriter().Bytes(1, "Org1MSP").Integer(2, ::common::MSPRole::ADMIN).Take());
  const auto namesake = Msp::CreateIdemix("Org1MSP", IdemixConfig(), MspVersion::kV1_4_3);
  EXPECT_FALSE(LoadFixturePeer("org1", "Org1MSP")
                   .msp->CheckPrincipal(*namesake->Deserialize(IdemixSigner().id_bytes()).value(), admin));
}

class IdemixChannelTest : public ::testing::Test {
 protected:
  // Replaces the MSP of the second organisation.
  ChannelConfigPtr Define(const std::string& definition, ChannelConfig::Relatives relatives = {}) {
    const auto block = blocks_.NextConfig({{.group = {"Application", "Org2MSP"}, .key = "MSP", .value = definition}});
    return ChannelConfig::FromBlock(block, relatives).value();
  }

  const testnet::Network network_{{}};
  testnet::BlockMaker blocks_{network_, testnet::LoopbackChannel(network_, 17050)};
};

TEST_F(IdemixChannelTest, NoKeyMakesAConfigurationInvalid) {
  const std::string member = SerializeIdentity("Org2MSP", IdemixSigner().id_bytes());
  const std::string unknown_type = IdemixDefinition("Org2MSP") + wire::FieldWriter().Integer(1, 2).Take();
  for (const std::string& definition :
       {IdemixDefinition("Org2MSP", 0, ""), IdemixDefinition("Org2MSP", 0, IdemixConfig("no revocation key")),
        IdemixDefinition("Org2MSP", 0, IdemixConfig("a key on BN254")), unknown_type}) {
    const IdentityPtr identity = Define(definition)->msp_manager().Deserialize(member).value();
    ASSERT_FALSE(identity->validation());
    EXPECT_THAT(identity->validation().error().message, HasSubstr("key fails its check"));
  }
}

TEST_F(IdemixChannelTest, AnMspIsSharedUntilItsDefinitionChanges) {
  const ChannelConfigPtr first = Define(IdemixDefinition("Org2MSP"));
  const Msp* const msp = first->msp_manager().Find("Org2MSP");
  EXPECT_EQ(Define(IdemixDefinition("Org2MSP"), {&first, 1})->msp_manager().Find("Org2MSP"), msp);
  EXPECT_NE(Define(IdemixDefinition("Org2MSP", 1), {&first, 1})->msp_manager().Find("Org2MSP"), msp);
}

TEST_F(IdemixChannelTest, GossipRefusesAReaderThatIsAnonymous) {
  const ChannelConfigPtr config = Define(IdemixDefinition("Org2MSP"));
  const IdemixSigner signer;
  const SignedData signed_data{.data = base::Bytes("alive"),
                               .identity = base::Bytes(SerializeIdentity("Org2MSP", signer.id_bytes())),
                               .signature = base::Bytes(signer.Sign("alive"))};
  ASSERT_TRUE(config->policies().Get("/Channel/Application/Readers")->Evaluate({&signed_data, 1}));
  VirtualNode node(FixtureTime());
  MspMessageCrypto crypto(node.environment(), LoadFixturePeer("org1", "Org1MSP"));
  crypto.SetChannel("mychannel", config);
  const auto validated =
      node.Await<IdentityInfo>([&](auto done) { return crypto.Validate(signed_data.identity, done); });
  ASSERT_FALSE(validated);
  EXPECT_THAT(validated.error().message, HasSubstr("uses Idemix"));
  const auto verified = node.Await<void>([&](auto done) {
    return crypto.VerifyByChannel("mychannel", signed_data.identity, signed_data.signature, signed_data.data, done);
  });
  ASSERT_FALSE(verified);
  EXPECT_THAT(verified.error().message, HasSubstr("uses Idemix"));
  EXPECT_FALSE(idemix::MayBeAnonymous(crypto.own_identity()));
}

}  // namespace
}  // namespace grapevine::msp
