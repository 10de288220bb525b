#include "node/applications/call_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "simulation/world.h"

namespace grapevine::node {
namespace {

using base::StatusCode;
using ::testing::ElementsAre;
using ::testing::SizeIs;
using namespace std::chrono_literals;

struct StreamClient final : base::StreamHandler {
  StreamClient(std::unique_ptr<base::Stream> opened, std::vector<StatusCode>& all_ends)
      : stream(std::move(opened)), ends(all_ends) {}
  void OnMessage(base::Bytes) override {}
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { ends.push_back(status.code); }

  std::unique_ptr<base::Stream> stream;
  std::vector<StatusCode>& ends;
};

class CallGateTest : public ::testing::Test {
 protected:
  CallGateTest() {
    const base::Handle dial = client_.transport().Dial(
        peer_.endpoint(), 3s, [this](auto dialled) { connection_ = std::move(dialled.value()); });
    Run();
    Serve();
  }

  void Run(base::Duration time = 2s) { world_.scheduler().RunFor(time); }
  void Serve() {
    unary_ = gate_.ServeUnary("/a/unary", [this](auto call) { calls_.push_back(std::move(call)); });
    streaming_ = gate_.ServeStream("/a/stream", [this](auto stream) { streams_.push_back(std::move(stream)); });
  }
  void Withdraw() {
    unary_.Reset();
    streaming_.Reset();
  }
  void OpenStream() {
    auto& client = *clients_.emplace_back(std::make_unique<StreamClient>(connection_->Open("/a/stream", {}), ends_));
    client.stream->SetHandler(client);
  }
  void Ask() {
    asked_.push_back(connection_->Unary("/a/unary", base::Bytes("?"), {}, [this](const base::UnaryResult& result) {
      ends_.push_back(result.status.code);
    }));
  }
  void Close() {
    gate_.Close(1min, [this] { ++idle_; });
  }

  simulation::World world_{1};
  simulation::Host& peer_ = world_.AddHost("peer");
  simulation::Host& client_ = world_.AddHost("client");
  CallGate gate_{peer_.executor(), peer_.server(), {"/a/unary", "/a/stream"}};
  base::Handle unary_;
  base::Handle streaming_;
  std::vector<std::unique_ptr<base::UnaryCall>> calls_;
  std::vector<std::unique_ptr<base::Stream>> streams_;
  std::unique_ptr<base::Connection> connection_;
  std::vector<base::Handle> asked_;
  std::vector<StatusCode> ends_;
  std::vector<std::unique_ptr<StreamClient>> clients_;
  int idle_ = 0;
};

TEST_F(CallGateTest, CallsInWorkEndFirstAndNewOnesReachTheNextHandlers) {
  Ask();
  OpenStream();
  Run();
  Close();
  Ask();
  calls_.at(0)->Respond({});
  Run();
  EXPECT_EQ(idle_, 0);
  streams_.at(0)->Finish({.code = StatusCode::kAborted, .message = {}, .details = {}});
  streams_.clear();
  Run();
  EXPECT_EQ(idle_, 1);
  Withdraw();
  OpenStream();
  Run();
  Serve();
  EXPECT_THAT(calls_, SizeIs(1));
  gate_.Open();
  EXPECT_THAT(calls_, SizeIs(2));
  EXPECT_THAT(streams_, SizeIs(1));
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kOk, StatusCode::kAborted));
}

TEST_F(CallGateTest, ACallThatNeverEndsIsNotAwaitedAndHearsUnavailableWhenItIsDropped) {
  Ask();
  Run();
  Close();
  Run(40s);
  Close();  // does not prolong the wait
  Run(30s);
  EXPECT_EQ(idle_, 1);
  calls_.clear();
  Run();
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kUnavailable));
  EXPECT_EQ(idle_, 1);
}

TEST_F(CallGateTest, WaitingCallsThatNoHandlerTakesHearUnavailable) {
  Close();
  Ask();
  OpenStream();
  Run();
  Withdraw();
  gate_.Open();
  Run();
  Ask();
  Run();
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kUnavailable, StatusCode::kUnavailable, StatusCode::kUnimplemented));
}

TEST_F(CallGateTest, AStreamWhoseClientHasGoneIsNotPassedOn) {
  Close();
  OpenStream();
  OpenStream();
  Run();
  clients_.pop_back();
  Run();
  gate_.Open();
  EXPECT_THAT(streams_, SizeIs(1));
}

TEST_F(CallGateTest, AFloodWaitsUpToTheBoundAndIsPassedOnInPortions) {
  Close();
  for (std::size_t i = 0; i <= CallGate::kMaxWaiting; ++i) Ask();
  Run();
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kUnavailable));
  gate_.Open();
  EXPECT_LT(calls_.size(), 100U);
  Run();
  EXPECT_EQ(calls_.size(), CallGate::kMaxWaiting);
}

TEST_F(CallGateTest, AWaitingStreamWithoutARequestIsRefused) {
  Close();
  OpenStream();
  clients_[0]->stream->HalfClose();
  Run();
  gate_.Open();
  EXPECT_THAT(streams_, SizeIs(0));
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kInvalidArgument));
}

TEST_F(CallGateTest, OpeningCancelsTheWaitForIdleness) {
  Ask();
  Run();
  Close();
  gate_.Open();
  Run(2min);
  calls_.clear();
  Run();
  EXPECT_EQ(idle_, 0);
  Close();
  Run();
  EXPECT_EQ(idle_, 1);
}

TEST_F(CallGateTest, AHandleWithdrawsOnlyItsOwnHandler) {
  base::Handle first = std::move(unary_);
  Serve();
  Ask();
  OpenStream();
  Run();
  EXPECT_THAT(calls_, SizeIs(1));
  EXPECT_THAT(streams_, SizeIs(1));
  Withdraw();
  first.Reset();
  Ask();
  Run();
  EXPECT_THAT(ends_, ElementsAre(StatusCode::kUnimplemented));
}

TEST_F(CallGateTest, OtherMethodsPassAClosedGate) {
  Withdraw();
  CallGate gate(peer_.executor(), peer_.server(), {"/b/unary"});
  const base::Handle unary = gate.ServeUnary("/a/unary", [this](auto call) { calls_.push_back(std::move(call)); });
  const base::Handle stream = gate.ServeStream("/a/stream", [this](auto call) { streams_.push_back(std::move(call)); });
  gate.Close(1min, [] {});
  Ask();
  OpenStream();
  Run();
  EXPECT_THAT(calls_, SizeIs(1));
  EXPECT_THAT(streams_, SizeIs(1));
}

}  // namespace
}  // namespace grapevine::node
