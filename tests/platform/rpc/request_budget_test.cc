// Large requests wait for a server's budget by flow control.
#include "rpc/request_budget.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "rpc/rpc_fixture.h"
#include "simulation/world.h"

namespace grapevine::rpc {
namespace {

constexpr std::size_t kBudgetBytes = std::size_t{4} << 20;

class RequestBudgetTest : public RpcFixture {
 protected:
  explicit RequestBudgetTest(std::size_t max_message_bytes = 0) {
    ServerOptions options = PlainServer();
    options.max_request_bytes = 16 * kBudgetBytes;
    options.request_budget = {.bytes = kBudgetBytes, .advice = "raise it", .continuing_methods = {"/test/Continue"}};
    options.request_budget.max_message_bytes = max_message_bytes;
    server_ = Listen(std::move(options));
    service_ = std::make_unique<TestService>(*server_);
    for (const char* method : {"/test/Begin", "/test/Continue"}) {
      pending_.push_back(server_->ServeUnary(method, [this](auto call) { held_.push_back(std::move(call)); }));
    }
    connection_ = Dial(*transport_, server_->address());
  }

  void Send(const char* method, const base::Bytes& request) {
    pending_.push_back(connection_->Unary(method, request, {}, [this](const base::UnaryResult& result) {
      EXPECT_TRUE(result.status.ok()) << result.status.message;
      ++answered_;
    }));
  }
  void AnswerOldest() {
    held_.front()->Respond({});
    held_.pop_front();
  }

  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<TestService> service_;
  std::deque<std::unique_ptr<base::UnaryCall>> held_;
  const std::unique_ptr<base::Transport> transport_ = Transport(PlainClient());
  std::unique_ptr<base::Connection> connection_;
  std::vector<base::Handle> pending_;
  std::size_t answered_ = 0;
};

// The beginnings of the requests that wait are more than a connection may buffer.
TEST_F(RequestBudgetTest, RequestsWaitWithoutBlockingTheirConnection) {
  constexpr std::size_t kCalls = 150;
  constexpr std::size_t kAtATime = 16;
  const base::Bytes request(Pattern(1, kBudgetBytes / 2 / kAtATime));
  for (std::size_t i = 0; i < kCalls; ++i) Send("/test/Begin", request);
  ASSERT_TRUE(Wait([&] { return held_.size() >= kAtATime; }, "the first requests"));
  ExpectEcho(*connection_);
  Send("/test/Continue", base::Bytes(std::string(kBudgetBytes / 4, 'c')));
  ASSERT_TRUE(Wait([&] { return held_.back()->request().size() == kBudgetBytes / 4; }, "the continuing request"));
  EXPECT_EQ(held_.size(), kAtATime + 1);
  held_.back()->Respond({});
  held_.pop_back();
  for (std::size_t i = 0; i < kCalls; ++i) {
    ASSERT_TRUE(Wait([&] { return !held_.empty(); }, "the next request"));
    ASSERT_LE(held_.size(), kAtATime);
    ASSERT_TRUE(held_.front()->request() == request);
    AnswerOldest();
  }
  EXPECT_TRUE(Wait([&] { return answered_ == kCalls + 1; }, "all answers"));
}

TEST_F(RequestBudgetTest, AMessageThatCanNeverFitIsRefusedWithItsSize) {
  const auto refused = Unary(*connection_, "/test/Begin", base::Bytes(std::string(kBudgetBytes + 1, 'x')));
  EXPECT_EQ(refused.status.code, base::StatusCode::kResourceExhausted);
  EXPECT_EQ(refused.status.message,
            "a message of 4194305 bytes does not fit into the server's 4194304 bytes for requests: raise it");
  Send("/test/Begin", base::Bytes(std::string(kBudgetBytes, 'x')));
  EXPECT_TRUE(Wait([&] { return held_.size() == 1; }, "the largest request"));
}

class OversizedRequestTest : public RequestBudgetTest {
 protected:
  static constexpr std::size_t kLargest = 9 * kBudgetBytes;  // This exceeds a host's half of max_request_bytes.

  OversizedRequestTest() : RequestBudgetTest(kLargest) {}
};

TEST_F(OversizedRequestTest, MessagesAboveTheBudgetArriveOneAtATime) {
  const auto refused = Unary(*connection_, "/test/Begin", base::Bytes(std::string(kLargest + 1, 'x')));
  EXPECT_EQ(refused.status.code, base::StatusCode::kResourceExhausted);
  const base::Bytes request(std::string(kLargest, 'x'));
  for (int i = 0; i < 2; ++i) Send("/test/Begin", request);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(Wait([&] { return !held_.empty() || answered_ == 2; }, "the next request"));
    ExpectEcho(*connection_);
    ASSERT_EQ(held_.size(), 1U);
    AnswerOldest();
  }
  EXPECT_TRUE(Wait([&] { return answered_ == 2; }, "both answers"));
}

TEST_F(RequestBudgetTest, TheBlocksOfAnAuthenticatedPeerAreNeverRefused) {
  std::unique_ptr<StreamProbe> probe;
  const base::Handle method = server_->ServeStream("/test/Gossip", [&](std::unique_ptr<base::Stream> stream) {
    stream->AllowLargeWindow();
    probe = std::make_unique<StreamProbe>(std::move(stream));
    probe->ReadAll();
  });
  StreamProbe sender(connection_->Open("/test/Gossip", {}));
  sender.stream().Send(base::Bytes(std::string(9 * kBudgetBytes, 'x')));
  EXPECT_TRUE(Wait([&] { return probe != nullptr && probe->received() == 1; }, "the block"));
}

TEST_F(RequestBudgetTest, ACancelledCallGivesItsPartBackAndSaysSo) {
  const base::Bytes request(std::string(kBudgetBytes / 2, 'x'));
  base::Handle cancelled = connection_->Unary("/test/Begin", request, {}, [](const base::UnaryResult&) {});
  base::Handle never_read = connection_->Unary("/test/Begin", request, {}, [](const base::UnaryResult&) {});
  Send("/test/Begin", request);
  ASSERT_TRUE(Wait([&] { return held_.size() == 1; }, "the first request"));
  EXPECT_FALSE(held_.front()->is_cancelled());
  never_read.Reset();
  cancelled.Reset();
  ASSERT_TRUE(Wait([&] { return held_.front()->is_cancelled(); }, "the cancellation"));
  held_.clear();
  ASSERT_TRUE(Wait([&] { return held_.size() == 1; }, "the third request"));
  AnswerOldest();
  EXPECT_TRUE(Wait([&] { return answered_ == 1; }, "its answer"));
}

TEST(Reservation, AClientThatStallsLosesItOnlyToOthers) {
  simulation::World world(1);
  RequestBudget budget(world.AddHost("server").executor(), {.bytes = 1000});
  const Reservation stalled(budget, {1, 0, 1}, "/test/Begin", 1000, [] {});
  const Reservation own(budget, {1, 0, 1}, "/test/Begin", 1000, [] {});
  world.scheduler().RunFor(10 * RequestBudget::kPatience);
  EXPECT_FALSE(own.is_granted());
  Reservation other(budget, {2, 0, 2}, "/test/Begin", 500, [] {});
  EXPECT_FALSE(other.is_granted());
  world.scheduler().RunFor(RequestBudget::kPatience);
  ASSERT_TRUE(other.is_granted());
  other.Complete();
  world.scheduler().RunFor(10 * RequestBudget::kPatience);
  EXPECT_FALSE(own.is_granted()) << "a request that has arrived keeps its reservation";
}

}  // namespace
}  // namespace grapevine::rpc
