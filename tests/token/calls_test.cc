// What callers see of a device that is slow, hangs or fails.
#include <gmock/gmock.h>

#include <thread>
#include <vector>

#include "runtime/platform/event_loop.h"
#include "runtime/token/token.h"
#include "token/played_device.h"
#include "token/soft_token.h"

namespace grapevine::runtime {
namespace {

using namespace std::chrono_literals;

class TokenCallsTest : public ::testing::Test {
 protected:
  ~TokenCallsTest() override { device_->SetHanging(false); }

  // A short patience may run out before the device answers, even if it does not hang.
  crypto::PrivateKey Open(TokenLimits limits) {
    const auto token = std::make_shared<Token>(device_->Plug(), "played", limits);
    base::Result<crypto::PrivateKey> key = base::Fail(base::ErrorCode::kNotFound, "not yet");
    Eventually([&] { return (key = token->FindKey(test::PublicKeyOf(key_))).has_value(); });
    return key.value();
  }
  bool Eventually(const std::function<bool()>& holds) {
    for (int i = 0; i < 60'000 && !holds(); ++i) loop_.RunUntil([] { return false; }, 1ms);
    return holds();
  }

  const testnet::EcKey key_ = testnet::EcKey::Derive(1, "played");
  const std::shared_ptr<test::PlayedDevice> device_ = std::make_shared<test::PlayedDevice>(key_);
  EventLoop loop_;
};

TEST_F(TokenCallsTest, SeveralSignaturesAreInWorkAtOnce) {
  const crypto::PrivateKey key = Open({.sessions = 3, .patience = 1min, .pause = 1h});
  const std::size_t before = device_->calls();
  device_->SetHanging(true);
  std::vector<std::jthread> callers;
  for (int i = 0; i < 6; ++i) callers.emplace_back([&] { EXPECT_TRUE(key.Sign("message")); });
  device_->AwaitCalls(before + 3);
  EXPECT_EQ(device_->calls(), before + 3);
  device_->SetHanging(false);
}

TEST_F(TokenCallsTest, ADeviceThatHangsGetsNoMoreCallsUntilItAnswers) {
  const crypto::PrivateKey key = Open({.sessions = 2, .patience = 200ms, .pause = 1h});
  device_->SetHanging(true);
  const std::size_t before = device_->calls();
  for (int i = 0; i < 100; ++i) EXPECT_EQ(key.Sign("message").error().code, base::ErrorCode::kTimeout);
  EXPECT_EQ(key.external()->trouble(), "token 'played' has not answered within 200ms");
  device_->AwaitCalls(before + 1);
  EXPECT_EQ(device_->calls(), before + 1);
  device_->SetHanging(false);
  EXPECT_TRUE(Eventually([&] { return key.external()->trouble().empty(); }));
}

TEST_F(TokenCallsTest, ATokenIsClosedThoughItsDeviceHangs) {
  const crypto::PrivateKey key = Open({.sessions = 2, .patience = 100ms, .pause = 1ms});
  const std::size_t before = device_->calls();
  device_->SetHanging(true);
  EXPECT_FALSE(key.Sign("message"));
  device_->AwaitCalls(before + 2);  // the second is the attempt in the background
}

TEST_F(TokenCallsTest, AFailedDeviceIsTriedAgainThoughNobodySigns) {
  const crypto::PrivateKey key = Open({.sessions = 1, .patience = 1min, .pause = 1ms});
  device_->SetError(base::Error{base::ErrorCode::kUnavailable, "pulled out"});
  EXPECT_EQ(key.Sign("message").error().message, "pulled out");
  device_->AwaitCalls(device_->calls() + 3);
  EXPECT_EQ(key.external()->trouble(), "pulled out");
  device_->SetError(std::nullopt);
  ASSERT_TRUE(Eventually([&] { return key.external()->trouble().empty(); }));
  EXPECT_TRUE(key.public_key().Verify(key.Sign("message").value(), "message"));
}

TEST_F(TokenCallsTest, AKeyThatWasDeletedIsATroubleUntilItSignsAgain) {
  const crypto::PrivateKey key = Open({.sessions = 1, .patience = 1min, .pause = 1ms});
  device_->SetError(base::Error{base::ErrorCode::kNotFound, "no such key"});
  EXPECT_FALSE(key.Sign("message"));
  EXPECT_EQ(key.external()->trouble(), "no such key");
  device_->SetError(std::nullopt);
  EXPECT_TRUE(Eventually([&] { return key.Sign("message").has_value(); }));
  EXPECT_EQ(key.external()->trouble(), "");
}

}  // namespace
}  // namespace grapevine::runtime
