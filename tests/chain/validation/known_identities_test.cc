// The process deserialises a valid identity once for each MSP.
#include "validation/known_identities.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "crypto/keys.h"
#include "msp/certificate_maker.h"
#include "msp/serialized_identity.h"

namespace grapevine::validation {
namespace {

class KnownIdentitiesTest : public ::testing::Test {
 protected:
  KnownIdentitiesTest() {
    msp::CertificateSpec spec;
    spec.organizational_units = {"client"};
    spec.serial = 7;
    const msp::TestIdentity user = msp::Issue(root_, spec);
    pem_ = user.pem();
    key_pem_ = user.key_pem();
  }
  ~KnownIdentitiesTest() override { LimitKnownIdentities(kUsualKnownIdentitiesMemory); }

  msp::MspManagerPtr MakeManager() const {
    return msp::MspManager::Create({msp::Msp::Create(config_, msp::MspVersion::kV1_4_3).value()}).value();
  }
  // Text after the certificate makes another serialised identity.
  msp::IdentityPtr User(const msp::MspManagerPtr& manager, std::size_t number = 0) const {
    return DeserializeKnown(*manager, msp::SerializeIdentity("TestMSP", pem_ + std::to_string(number))).value();
  }

  const msp::TestIdentity root_ = msp::MakeRoot(msp::CaSpec("root"));
  ::msp::FabricMSPConfig config_ = msp::MakeMspConfig({root_});
  std::string pem_;
  std::string key_pem_;
};

TEST_F(KnownIdentitiesTest, ARevocationCountsAtOnce) {
  const auto before = MakeManager();
  const auto user = User(before);
  config_.add_revocation_list(msp::MakeRevocationList(root_, root_, {7}));
  EXPECT_FALSE(User(MakeManager())->validation());
  EXPECT_EQ(User(before), user);
}

TEST_F(KnownIdentitiesTest, ARequestOfAKnownSignerIsStillVerified) {
  const auto manager = MakeManager();
  msp::SignedData request{
      .data = base::Bytes::Copy("signed"),
      .identity = base::Bytes::Copy(msp::SerializeIdentity("TestMSP", pem_ + "0")),
      .signature = base::Bytes::Copy(crypto::PrivateKey::FromPem(key_pem_)->Sign("signed").value())};
  EXPECT_EQ(SignersOfRequest(*manager, request), std::vector{User(manager)});
  request.data = base::Bytes::Copy("changed");
  EXPECT_TRUE(SignersOfRequest(*manager, request).empty());
}

TEST_F(KnownIdentitiesTest, TheirMemoryIsBoundedAndTheyGoWithTheirMsp) {
  auto manager = MakeManager();
  std::vector<std::weak_ptr<const msp::Identity>> users;
  const auto kept = [&] {
    return static_cast<std::size_t>(std::ranges::count_if(users, [](const auto& user) { return !user.expired(); }));
  };
  LimitKnownIdentities(kMaxKnownIdentityBytes);
  User(manager, 1000);  // It displaces the anonymous identities of other tests.
  LimitKnownIdentities(kUsualKnownIdentitiesMemory / 200);
  while (users.size() < 300) users.emplace_back(User(manager, users.size()));
  EXPECT_GT(kept(), 100U);
  EXPECT_LT(kept(), 160U);
  LimitKnownIdentities(kUsualKnownIdentitiesMemory / 2000);
  users.emplace_back(User(manager, users.size()));
  EXPECT_LT(kept(), 16U);
  EXPECT_FALSE(users.back().expired());
  manager = MakeManager();
  User(manager);
  EXPECT_EQ(kept(), 0U);
}

TEST_F(KnownIdentitiesTest, OneThatExceedsTheMemoryIsValidAndNotKept) {
  const auto manager = MakeManager();
  LimitKnownIdentities(1);
  const auto user = User(manager);
  EXPECT_TRUE(user->validation());
  EXPECT_EQ(user.use_count(), 1);
}

}  // namespace
}  // namespace grapevine::validation
