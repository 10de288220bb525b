// A service learns when the response of a unary call has left, and can cut off a client that does not take it.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

class UnaryEndTest : public RpcFixture {
 protected:
  // Starts a call whose client does not read yet, and answers it with more than the client's window takes.
  void SetUp() override {
    rpc_loop_ = &manual_time_;
    server_ = Listen(PlainServer());
    method_ = server_->ServeUnary("/test/Large", [this](auto call) { call_ = std::move(call); });
    transport_ = Transport(PlainClient());
    connection_ = Dial(*transport_, server_->address());
    client_ = Open(*connection_, "/test/Large");
    client_->SendPatterns(1, 1, /*half_close=*/true);
    ASSERT_TRUE(Wait([&] { return call_ != nullptr; }, "the call"));
    call_->Respond({.status = {}, .response = base::Bytes(std::string(std::size_t{3} << 20, 'x'))});
    ASSERT_TRUE(call_->AwaitEnd([this] { call_.reset(); }));
  }

  base::StatusCode ReadToEnd() {
    client_->ReadAll();
    EXPECT_TRUE(Wait([&] { return client_->end() && call_ == nullptr; }, "both ends"));
    return client_->end() ? client_->end()->code : base::StatusCode::kUnknown;
  }

  const base::Duration beyond_linger_ = PlainServer().limits.finish_linger + std::chrono::seconds(1);
  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<base::UnaryCall> call_;
  base::Handle method_;
  std::unique_ptr<base::Transport> transport_;
  std::unique_ptr<base::Connection> connection_;
  std::unique_ptr<StreamProbe> client_;
};

TEST_F(UnaryEndTest, TheEndIsToldWhenTheResponseHasLeft) {
  manual_time_.Advance(beyond_linger_);
  EXPECT_NE(call_, nullptr);
  EXPECT_EQ(ReadToEnd(), base::StatusCode::kOk);
}

TEST_F(UnaryEndTest, AResponseOutlivesItsCall) {
  call_.reset();
  manual_time_.Advance(beyond_linger_);
  EXPECT_EQ(ReadToEnd(), base::StatusCode::kOk);
}

TEST_F(UnaryEndTest, ACallThatIsCutOffLosesItsResponse) {
  call_->CutOff();
  call_.reset();
  manual_time_.Advance(beyond_linger_);
  EXPECT_EQ(ReadToEnd(), base::StatusCode::kCancelled);
}

}  // namespace
}  // namespace grapevine::rpc
