// What callers see of a device that is slow, hangs or fails.
#include <gmock/gmock.h>

#include <thread>
#include <vector>

#include "runtime/token/token.h"
#include "token/played_device.h"
#include "token/soft_token.h"

namespace grapevine::runtime {
namespace {

using namespace std::chrono_literals;

class TokenCallsTest : public ::testing::Test {
 protected:
  // Threads that a token has left behind close the device once it answers.
  ~TokenCallsTest() override {
    device_->SetHanging(false);
    token_.reset();
    device_->AwaitUnplugged();
  }

  crypto::PrivateKey Open(std::size_t sessions, base::Duration pause) {
    token_ = std::make_shared<Token>(device_->Plug(), "played", TokenLimits{sessions, kLongTimeout, pause});
    return token_->FindKey(test::PublicKeyOf(key_)).value();
  }

  // Only a device that hangs makes a call take this long.
  static constexpr base::Duration kLongTimeout = 1min;

  const testnet::EcKey key_ = testnet::EcKey::Derive(1, "played");
  const std::shared_ptr<test::PlayedDevice> device_ = std::make_shared<test::PlayedDevice>(key_);
  std::shared_ptr<Token> token_;
};

TEST_F(TokenCallsTest, SeveralSignaturesAreInWorkAtOnce) {
  const crypto::PrivateKey key = Open(3, 1h);
  const std::size_t before = device_->calls();
  device_->SetHanging(true);
  std::vector<std::jthread> callers;
  for (int i = 0; i < 6; ++i) callers.emplace_back([&] { EXPECT_TRUE(key.Sign("message")); });
  device_->AwaitCalls(before + 3);
  EXPECT_EQ(device_->calls(), before + 3);
  device_->SetHanging(false);
}

TEST_F(TokenCallsTest, ADeviceThatHangsGetsNoMoreCallsUntilItAnswers) {
  const crypto::PrivateKey key = Open(8, 1h);
  device_->SetHanging(true);
  const std::size_t before = device_->calls();
  std::jthread waiting([&] { EXPECT_TRUE(key.Sign("message")); });
  device_->AwaitCalls(before + 1);
  token_->SetTimeout(1ms);
  for (int i = 0; i < 100; ++i) EXPECT_EQ(key.Sign("message").error().code, base::ErrorCode::kTimeout);
  EXPECT_EQ(key.external()->trouble(), "token 'played' has not answered within 1ms");
  token_->SetTimeout(kLongTimeout);
  EXPECT_LE(device_->calls(), before + 2) << "only the first of the hundred may reach the device";
  device_->SetHanging(false);
  waiting.join();
  EXPECT_EQ(key.external()->trouble(), "");
}

// The device stays slow until a signature that began later has run out of its time.
TEST_F(TokenCallsTest, ConnectingAndFindingAKeyHaveATimeoutOfTheirOwn) {
  token_ = std::make_shared<Token>(device_->Plug(), "played", TokenLimits{8, 1ms, 1h, kLongTimeout});
  const crypto::PrivateKey key = token_->FindKey(test::PublicKeyOf(key_)).value();
  const std::size_t before = device_->calls();
  device_->on_connect = [this] {
    EXPECT_TRUE(device_->Plug()->Sign(test::PublicKeyOf(key_), crypto::Sha256("").view()));
  };
  device_->SetHanging(true);
  const std::jthread connecting([&] { EXPECT_TRUE(token_->Connect()); });
  const std::jthread finding(
      [&] { EXPECT_TRUE(token_->FindKey(test::PublicKeyOf(testnet::EcKey::Derive(1, "other")))); });
  device_->AwaitCalls(before + 2);
  EXPECT_TRUE(token_->FindKey(test::PublicKeyOf(key_))) << "a key in use does not wait for the search of another";
  EXPECT_EQ(key.Sign("message").error().message, "token 'played' has not answered within 1ms");
  device_->SetHanging(false);
}

TEST_F(TokenCallsTest, AThreadThatMustNotWaitGetsWhatEarlierSearchesFound) {
  const crypto::PrivateKey key = Open(1, 1h);
  const crypto::PublicKey missing = test::PublicKeyOf(testnet::EcKey::Derive(1, "missing"));
  const crypto::PublicKey unknown = test::PublicKeyOf(testnet::EcKey::Derive(1, "unknown"));
  device_->SetError(base::Error{base::ErrorCode::kNotFound, "no such key"});
  EXPECT_FALSE(token_->FindKey(missing));
  device_->SetError(std::nullopt);
  const std::size_t before = device_->calls();
  base::Handle no_waiting = token_->ForbidWaiting();
  EXPECT_TRUE(token_->FindKey(key.public_key()));
  EXPECT_EQ(token_->FindKey(missing).error().message, "no such key");
  EXPECT_EQ(token_->FindKey(unknown).error().code, base::ErrorCode::kUnavailable);
  EXPECT_EQ(device_->calls(), before);
  std::jthread([&] { EXPECT_TRUE(token_->FindKey(unknown)); }).join();
  no_waiting.Reset();
  EXPECT_TRUE(token_->FindKey(missing));
}

TEST_F(TokenCallsTest, ATokenIsClosedThoughItsDeviceHangs) {
  {
    const crypto::PrivateKey key = Open(2, 1ms);
    const std::size_t before = device_->calls();
    device_->SetHanging(true);
    token_->SetTimeout(1ms);
    EXPECT_FALSE(key.Sign("message"));
    device_->AwaitCalls(before + 2);  // the second is the attempt in the background
  }
  EXPECT_EQ(token_.use_count(), 1);
  token_.reset();
}

TEST_F(TokenCallsTest, AFailedDeviceIsTriedAgainThoughNobodySigns) {
  const crypto::PrivateKey key = Open(1, 1ms);
  device_->SetError(base::Error{base::ErrorCode::kUnavailable, "pulled out"});
  EXPECT_EQ(key.Sign("message").error().message, "pulled out");
  device_->AwaitCalls(device_->calls() + 3);
  EXPECT_EQ(key.external()->trouble(), "pulled out");
  device_->RecoverAndAwaitSignature();
  // The token's only thread begins this call when it has finished the one that succeeded.
  device_->on_connect = [&] { EXPECT_EQ(key.external()->trouble(), ""); };
  ASSERT_TRUE(token_->Connect());
  EXPECT_TRUE(key.public_key().Verify(key.Sign("message").value(), "message"));
}

TEST_F(TokenCallsTest, TheSuccessOfAnEarlierCallDoesNotHideAFailure) {
  const crypto::PrivateKey key = Open(2, 1h);
  device_->on_connect = [&] {
    device_->SetError(base::Error{base::ErrorCode::kUnavailable, "pulled out"});
    EXPECT_FALSE(key.Sign("message"));
  };
  ASSERT_TRUE(token_->Connect());
  EXPECT_EQ(key.external()->trouble(), "pulled out");
}

TEST_F(TokenCallsTest, AKeyThatWasDeletedIsATroubleUntilItSignsAgain) {
  const crypto::PrivateKey key = Open(1, 0ms);
  device_->SetError(base::Error{base::ErrorCode::kNotFound, "no such key"});
  EXPECT_FALSE(key.Sign("message"));
  EXPECT_EQ(key.external()->trouble(), "no such key");
  device_->SetError(std::nullopt);
  EXPECT_TRUE(key.Sign("message"));
  EXPECT_EQ(key.external()->trouble(), "");
}

}  // namespace
}  // namespace grapevine::runtime
