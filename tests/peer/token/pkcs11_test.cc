// Keys, PINs and sessions of a real PKCS #11 library.
#include <gmock/gmock.h>

#include <thread>
#include <vector>

#include "runtime/token/token.h"
#include "token/soft_token.h"

namespace grapevine::runtime {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

class Pkcs11Test : public ::testing::Test {
 protected:
  Pkcs11Test() {
    soft_.UseIn(configuration_);
    configuration_.data_folder = soft_.folder().string();
  }

  base::Result<crypto::PrivateKey> Find(const testnet::EcKey& key) {
    const TokenLimits patient{.patience = std::chrono::minutes(1)};
    return std::make_shared<Token>(Device(), "ForFabric", patient)->FindKey(test::PublicKeyOf(key));
  }
  std::unique_ptr<TokenDevice> Device() { return MakePkcs11Device(configuration_.pkcs11, RefusalFile()); }
  std::string RefusalFile() const { return configuration_.data_folder + "/refused-pin"; }
  std::string ErrorOf(TokenDevice& device) {
    const auto signature = device.Sign(test::PublicKeyOf(key_), crypto::Sha256("message").view());
    return signature ? "" : signature.error().message;
  }

  test::SoftToken soft_;
  config::Configuration configuration_;
  const testnet::EcKey key_ = testnet::EcKey::Derive(1, "key");
  const testnet::EcKey other_ = testnet::EcKey::Derive(1, "other");
};

// Verify refuses a high s, which the token gives half of the time.
TEST_F(Pkcs11Test, SignaturesOfSeveralThreadsAreValidAndHaveLowS) {
  soft_.Import(other_);
  soft_.Import(key_);
  const crypto::PrivateKey key = Find(key_).value();
  std::vector<std::jthread> signers;
  for (int i = 0; i < 4; ++i) {
    signers.emplace_back([&] {
      for (int n = 0; n < 10; ++n) EXPECT_TRUE(key.public_key().Verify(key.Sign("message").value(), "message"));
    });
  }
}

TEST_F(Pkcs11Test, KeysWithOneIdAreToldApartByTheirSignatures) {
  soft_.Import(other_, "shared");
  soft_.Import(key_, "shared");
  configuration_.pkcs11.alt_id = "shared";
  for (const testnet::EcKey& wanted : {key_, other_}) {
    EXPECT_TRUE(test::PublicKeyOf(wanted).Verify(Find(wanted).value().Sign("message").value(), "message"));
  }
  const testnet::EcKey third = testnet::EcKey::Derive(1, "third");
  EXPECT_THAT(Find(third).error().message, HasSubstr("belongs to another certificate"));
  configuration_.pkcs11.key_ids[base::ToHex(third.Ski())] = "its own";
  EXPECT_THAT(Find(third).error().message, HasSubstr("no key has that SKI or the ID in peer.BCCSP.PKCS11.KeyIds"));
  configuration_.pkcs11.alt_id.clear();
  configuration_.pkcs11.key_ids[base::ToHex(third.Ski())] = "shared";
  EXPECT_THAT(Find(third).error().message, HasSubstr("belongs to another certificate"));
}

TEST_F(Pkcs11Test, AKeyWithAnyIdIsFoundByItsPublicHalf) {
  soft_.Import(key_, "made by another tool");
  EXPECT_TRUE(Find(key_));
  const auto missing = Find(other_);
  EXPECT_EQ(missing.error().code, base::ErrorCode::kNotFound);
  EXPECT_THAT(missing.error().message, AllOf(HasSubstr("has no private key"), HasSubstr(base::ToHex(other_.Ski()))));
}

TEST_F(Pkcs11Test, ErrorsNameTheSettingThatIsWrong) {
  const auto error_with = [&](std::string config::Pkcs11Keys::* setting, const std::string& value) {
    soft_.UseIn(configuration_);
    configuration_.pkcs11.*setting = value;
    return ErrorOf(*Device());
  };
  using Keys = config::Pkcs11Keys;
  EXPECT_THAT(error_with(&Keys::library, ""), HasSubstr("PKCS11.Library '' cannot be used: it is not set"));
  EXPECT_THAT(error_with(&Keys::library, "/none/libhsm.so"),
              AllOf(HasSubstr("PKCS11.Library"), HasSubstr("No such file")));
  EXPECT_THAT(error_with(&Keys::library, "libz.so.1"), HasSubstr("it is not a PKCS #11 library"));
  EXPECT_THAT(error_with(&Keys::label, "Other"),
              HasSubstr("(peer.BCCSP.PKCS11.Label) is present; the library sees 'ForFabric'"));
  EXPECT_THAT(error_with(&Keys::pin, ""), HasSubstr("peer.BCCSP.PKCS11.Pin is not set"));
  EXPECT_THAT(error_with(&Keys::pin, "wrong-4711"), AllOf(HasSubstr("has refused the PIN"), Not(HasSubstr("4711"))));
}

// A refusal writes the file anew, so an unchanged time shows that the PIN was not tried.
TEST_F(Pkcs11Test, ARefusedPinIsNotTriedAgainEvenAfterARestart) {
  namespace fs = std::filesystem;
  soft_.Import(key_);
  configuration_.pkcs11.pin = "wrong-4711";
  auto device = Device();
  EXPECT_THAT(ErrorOf(*device), HasSubstr("remove '" + RefusalFile() + "'"));
  const auto long_ago = fs::last_write_time(RefusalFile()) - std::chrono::hours(1);
  fs::last_write_time(RefusalFile(), long_ago);
  EXPECT_THAT(ErrorOf(*device), HasSubstr("has refused the PIN"));
  EXPECT_THAT(ErrorOf(*Device()), HasSubstr("has refused the PIN"));
  EXPECT_EQ(fs::last_write_time(RefusalFile()), long_ago);

  fs::remove(RefusalFile());
  EXPECT_THAT(ErrorOf(*device), HasSubstr("has refused the PIN"));
  EXPECT_TRUE(fs::exists(RefusalFile()));
  std::ofstream(RefusalFile()) << "the mark of another PIN";
  soft_.UseIn(configuration_);
  EXPECT_EQ(ErrorOf(*Device()), "");
  EXPECT_FALSE(fs::exists(RefusalFile()));
}

TEST_F(Pkcs11Test, ATokenThatComesBackSignsAgainEachTime) {
  soft_.Import(key_);
  const auto device = Device();
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(ErrorOf(*device), "");
    soft_.PullOut();
    EXPECT_THAT(ErrorOf(*device), HasSubstr("no token with the label 'ForFabric'"));
    soft_.PutBack();
  }
  EXPECT_EQ(ErrorOf(*device), "");
}

TEST_F(Pkcs11Test, AnotherTokensRefusalDoesNotCountForTheRightOne) {
  soft_.Import(key_);
  const auto device = MakePkcs11Device(configuration_.pkcs11, "");
  EXPECT_EQ(ErrorOf(*device), "");
  soft_.PullOut();
  soft_.Initialize("another-pin");
  EXPECT_THAT(ErrorOf(*device), ::testing::EndsWith("correct peer.BCCSP.PKCS11.Pin and start again"));
  soft_.PutBack();
  EXPECT_EQ(ErrorOf(*device), "");
}

}  // namespace
}  // namespace grapevine::runtime
