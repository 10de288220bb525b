// Validation accepts the Idemix signers that Fabric accepts, and stops only where its verdict cannot be computed.
#include "validation/anonymous_signers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "common/policies.pb.h"
#include "ledger/block.h"
#include "msp/idemix_vectors.h"
#include "msp/implicit_policy.h"
#include "state/memory_state.h"
#include "validation/channel_fixture.h"
#include "validation/golden_folder.h"
#include "validation/known_identities.h"

namespace grapevine::validation::testing {
namespace {

using ::testing::HasSubstr;

// A recorded chain, validated up to its last block.
struct IdemixChain {
  explicit IdemixChain(const std::string& name)
      : chain(grapevine::testing::TestData() / "validation" / "agreement" / name) {
    for (std::size_t i = 0; i + 1 < chain.blocks().size(); ++i) {
      const state::BlockChanges changes = validator.Validate(chain.blocks()[i]).value();
      EXPECT_EQ(chain.Compare(changes), "");
      state.Apply(changes);
    }
  }
  // Returns why validation stops at one transaction of the last block under this configuration, or nothing.
  std::string StopAt(std::size_t transaction, msp::ChannelConfigPtr config) {
    msp::BlockView block = msp::ParseBlock(chain.blocks().back()).value();
    block.transactions = {block.transactions.at(transaction)};
    ChainValidator last(state, chain.database(), ids.Finder(), {block.header.number, {}, std::move(config)});
    const auto changes = last.Validate(base::Bytes(ledger::SerializeBlock(block)));
    return changes ? "" : changes.error().message;
  }

  const GoldenFolder chain;
  state::MemoryState state;
  TransactionIds ids;
  ChainValidator validator{state, chain.database(), ids.Finder(), {}};
};

TEST(IdemixChains, AMemberCountsUntilAConfigurationChangesTheEpochOrTheRevocationKey) {
  EXPECT_EQ(GoldenFolder(grapevine::testing::TestData() / "validation/agreement/idemix-epochs").ValidateAll(), "");
}

// The block before the last has an endorser that no policy asks about. The last block has one transaction that an
// Idemix member has created, and one that it has endorsed.
TEST(IdemixChains, AnotherCurveStopsAtItsCreatorsAndAtEndorsersThatAPolicyAsksAbout) {
  IdemixChain world("idemix-other-curve");
  const msp::ChannelConfigPtr config = world.validator.position().config;
  EXPECT_THAT(world.StopAt(0, config),
              HasSubstr("creator of MSP Org3MSP: the organisation's Idemix key fails its check"));
  EXPECT_THAT(world.StopAt(1, config),
              HasSubstr("endorser of the Idemix MSP 'Org3MSP', whose key fails its check: its curve_id"));
}

class AnonymousSignersTest : public ::testing::Test {
 protected:
  ~AnonymousSignersTest() override { LimitKnownIdentities(kUsualKnownIdentitiesMemory); }

  static msp::MspManagerPtr ManagerOf(const std::string& organization) {
    const auto one = msp::Msp::CreateIdemix("Org3MSP", msp::IdemixConfig(organization), msp::MspVersion::kV1_4_3);
    return msp::MspManager::Create({one}).value();
  }
  std::string Part(const std::string& row, const char* field) const {
    return msp::IdemixBytes(msp::IdemixRow(vectors_, row), field);
  }
  msp::IdentityPtr Known(const std::string& row) const {
    return DeserializeKnown(*manager_, Part(row, "identity")).value();
  }
  TransactionSigners CreatedBy(const std::string& row) const {
    const std::string payload = Part(row, "message");
    const std::string signature = Part(row, "signature");
    Transaction transaction;
    transaction.payload = payload;
    transaction.signature = signature;
    TransactionSigners found;
    CheckAnonymousCreator(Known(row), transaction, found);
    return found;
  }
  void Endorse(const std::string& row, TransactionSigners& found) const {
    const std::string response = Part(row, "message");
    const std::string signature = Part(row, "signature");
    Transaction transaction;
    transaction.response = response;
    CheckAnonymousEndorser(Known(row), transaction, {.endorser = {}, .signature = signature}, found);
  }
  msp::PolicyPtr Policy(const std::string& envelope) const {
    return msp::MakeSignaturePolicy(envelope, manager_).value();
  }

  const nlohmann::json vectors_ = msp::ReadIdemixFile("signatures.json");
  msp::MspManagerPtr manager_ = ManagerOf("main");
};

TEST_F(AnonymousSignersTest, TheProofOfAnotherPseudonymCountsNeitherForACreatorNorForAnEndorser) {
  const std::string row = "identity: not the proof's pseudonym, other secret";
  TransactionSigners found = CreatedBy(row);
  EXPECT_EQ(found.creator, nullptr);
  Endorse(row, found);
  EXPECT_FALSE(Policy(AnyMemberOf({"Org3MSP"}))->EvaluateSigners(found.endorsers));
}

TEST_F(AnonymousSignersTest, ARefusedSignerHasItsReason) {
  for (const auto& [row, reason] : {std::pair("proof: revocation_alg 1", "revocation algorithm 1 is unknown"),
                                    std::pair("signature: c altered", "signature does not hold")}) {
    const TransactionSigners found = CreatedBy(row);
    EXPECT_EQ(found.creator, nullptr);
    EXPECT_THAT(found.idemix_problem, HasSubstr(reason));
  }
  TransactionSigners found;
  NoteMalformedSigner(*manager_, Part("identity: another MSP id", "identity"), "endorser", found);
  EXPECT_EQ(found.idemix_problem, "");
  NoteMalformedSigner(*manager_, Part("identity: pseudonym of 62 bytes", "identity"), "endorser", found);
  EXPECT_THAT(found.idemix_problem, HasSubstr("coordinates of 32 bytes"));
}

// A channel's default policy for endorsements asks for peers of every organisation, so any writer could stop it.
TEST_F(AnonymousSignersTest, AnUndecidedEndorserStopsNoPolicyThatItCannotSatisfy) {
  manager_ = ManagerOf("a key on BN254");
  TransactionSigners found;
  Endorse("plain", found);
  ::common::SignaturePolicyEnvelope peers;
  ASSERT_TRUE(peers.ParseFromString(AnyMemberOf({"Org3MSP"})));
  peers.mutable_identities(0)->set_principal(wire::FieldWriter().Bytes(1, "Org3MSP").Integer(2, 3).Take());
  EXPECT_TRUE(CheckDecided(*Policy(peers.SerializeAsString()), *manager_, found));
  const msp::PolicyPtr members = Policy(AnyMemberOf({"Org3MSP"}));
  EXPECT_FALSE(CheckDecided(*msp::MakeImplicitMetaPolicy(msp::ImplicitMetaRule::kAny, "", {members}, manager_),
                            *manager_, found));
  EXPECT_FALSE(CheckDecided(*msp::MakeNoneOfPolicy("Endorsement", {members}, manager_), *manager_, found));
}

// The three definitions have the same issuer's key.
TEST_F(AnonymousSignersTest, AKnownIdentityIsVerifiedAgainUnderAnotherEpochOrRevocationKey) {
  const std::string member = Part("revocation: epoch 0 in epoch 0", "identity");
  EXPECT_TRUE(DeserializeKnown(*ManagerOf("epoch 0"), member).value()->validation());
  EXPECT_FALSE(DeserializeKnown(*ManagerOf("epoch 1"), member).value()->validation());
  EXPECT_FALSE(DeserializeKnown(*ManagerOf("main"), member).value()->validation());
}

TEST_F(AnonymousSignersTest, AProofIsVerifiedOnceForEachDefinitionAndWithinTheMemory) {
  for (const char* row : {"plain", "proof: c altered"}) EXPECT_EQ(Known(row), Known(row)) << row;
  EXPECT_TRUE(Known("plain")->validation());
  EXPECT_FALSE(Known("proof: c altered")->validation());
  EXPECT_EQ(DeserializeKnown(*ManagerOf("main"), Part("plain", "identity")).value(), Known("plain"));
  EXPECT_FALSE(DeserializeKnown(*ManagerOf("other"), Part("plain", "identity")).value()->validation());
  // A malformed proof costs nothing, and so must not take the place of another.
  const msp::IdentityPtr malformed = Known("proof: no A'");
  EXPECT_EQ(malformed.use_count(), 1);
  const std::weak_ptr<const msp::Identity> earlier = Known("plain");
  LimitKnownIdentities(2000);
  Known("library: member");
  EXPECT_TRUE(earlier.expired());
}

}  // namespace
}  // namespace grapevine::validation::testing
