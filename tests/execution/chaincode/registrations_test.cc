#include "chaincode/registrations.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/chaincode_stream.h"
#include "chaincode/given_server.h"
#include "chaincode/given_stream.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

class RegistrationsTest : public ::testing::Test {
 protected:
  void Expect(const std::string& certificate) {
    expected_ = registrations_.Expect("basic:1", base::Bytes(certificate), [this](std::unique_ptr<HeldStream> stream) {
      stream_ = std::make_unique<ChaincodeStream>(
          world_.environment(), std::move(stream), ChaincodeConfig(), StreamConfig(),
          ChaincodeStream::Observer{.registers = [](const std::string&) { return base::Result<void>(); },
                                    .ready = [this] { is_ready_ = true; },
                                    .over = [](const std::string&) {}});
    });
  }
  void Connect(const std::string& package_id) {
    chaincode_.refusal.clear();
    server_.Connect(chaincode_);
    chaincode_.Register(package_id);
    world_.Run();
  }

  ChaincodeWorld world_;
  GivenServer server_;
  GivenChaincode chaincode_{world_.executor};
  Registrations registrations_{world_.environment(), server_};
  base::Handle expected_;
  std::unique_ptr<ChaincodeStream> stream_;
  bool is_ready_ = false;
};

TEST_F(RegistrationsTest, WhoIsExpectedIsTakenOnce) {
  EXPECT_EQ(server_.method(), "/protos.ChaincodeSupport/Register");
  Expect("");
  Connect("basic:1");
  EXPECT_TRUE(is_ready_);
  EXPECT_EQ(chaincode_.heard.size(), 2U);  // registered, ready
  GivenChaincode second(world_.executor);
  server_.Connect(second);
  second.Register("basic:1");
  world_.Run();
  EXPECT_THAT(second.refusal, HasSubstr("it has registered before"));
  EXPECT_TRUE(chaincode_.is_open());
}

TEST_F(RegistrationsTest, OthersAreRefusedAndHearWhy) {
  Expect("");
  for (int round = 0; round < 2; ++round) {
    Connect("other:1");
    EXPECT_THAT(chaincode_.refusal, HasSubstr("has not started 'other:1'"));
    EXPECT_FALSE(chaincode_.is_open());
  }
  expected_.Reset();
  Connect("basic:1");
  EXPECT_THAT(chaincode_.refusal, HasSubstr("has not started 'basic:1'"));
}

TEST_F(RegistrationsTest, ACertificateIsForOneChaincode) {
  Expect("of basic");
  chaincode_.info.certificate = base::Bytes("of another");
  for (int round = 0; round < 2; ++round) {
    Connect("basic:1");
    EXPECT_THAT(chaincode_.refusal, HasSubstr("certificate of another chaincode"));
  }
  chaincode_.info.certificate = base::Bytes("of basic");
  Connect("basic:1");
  EXPECT_TRUE(is_ready_);
}

TEST_F(RegistrationsTest, WhoSaysNothingHasToGo) {
  Expect("");
  server_.Connect(chaincode_);
  world_.scheduler.RunFor(29s);
  EXPECT_TRUE(chaincode_.is_open());
  world_.scheduler.RunFor(2s);
  EXPECT_FALSE(chaincode_.is_open());
}

}  // namespace
}  // namespace grapevine::chaincode::testing
