// A service learns when the response of a unary call has left, and can cut off a client that does not take it.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

#include "rpc/rpc_fixture.h"

namespace grapevine::rpc {
namespace {

class UnaryEndTest : public RpcFixture {
 protected:
  // Starts a call, and answers it with more than the client's window takes at once.
  void CallAndRespond() {
    pending_ = connection_->Unary("/test/Large", {}, {},
                                  [this](const base::UnaryResult& result) { code_ = result.status.code; });
    ASSERT_TRUE(Wait([&] { return call_ != nullptr; }, "the call"));
    call_->Respond({.status = {}, .response = base::Bytes(std::string(std::size_t{3} << 20, 'x'))});
    ASSERT_TRUE(call_->AwaitEnd([this] { call_.reset(); }));
  }

  const std::unique_ptr<GrpcServer> server_ = Listen(PlainServer());
  std::unique_ptr<base::UnaryCall> call_;
  const base::Handle method_ = server_->ServeUnary("/test/Large", [this](auto call) { call_ = std::move(call); });
  const std::unique_ptr<base::Transport> transport_ = Transport(PlainClient());
  const std::unique_ptr<base::Connection> connection_ = Dial(*transport_, server_->address());
  std::optional<base::StatusCode> code_;
  base::Handle pending_;
};

TEST_F(UnaryEndTest, TheEndIsToldWhenTheResponseHasLeft) {
  CallAndRespond();
  ASSERT_TRUE(Wait([&] { return call_ == nullptr && code_; }, "both ends"));
  EXPECT_EQ(code_, base::StatusCode::kOk);
}

TEST_F(UnaryEndTest, OnlyACallThatIsCutOffLosesItsResponse) {
  for (const bool is_cut_off : {false, true}) {
    code_.reset();
    CallAndRespond();
    if (is_cut_off) call_->CutOff();
    call_.reset();
    ASSERT_TRUE(Wait([&] { return code_.has_value(); }, "the client's end"));
    EXPECT_EQ(code_, is_cut_off ? base::StatusCode::kCancelled : base::StatusCode::kOk);
  }
}

}  // namespace
}  // namespace grapevine::rpc
