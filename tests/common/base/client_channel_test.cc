// Which calls a client channel repeats, on which connection, and how often.
#include "base/client_channel.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/unseen_call.h"
#include "simulation/world.h"

namespace grapevine::base {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Writes down the events of a stream of either side.
struct ChannelEvents final : StreamHandler {
  explicit ChannelEvents(std::unique_ptr<Stream> opened) : stream(std::move(opened)) { stream->SetHandler(*this); }
  void OnMessage(Bytes message) override { heard.push_back(message.ToString()); }
  void OnSent(std::size_t count) override { sent += count; }
  void OnHalfClose() override { heard.emplace_back("half-closed"); }
  void OnEnd(const Status& status) override {
    end = status;
    if (on_end) on_end();
  }

  std::unique_ptr<Stream> stream;
  std::vector<std::string> heard;
  std::size_t sent = 0;
  std::optional<Status> end;
  std::function<void()> on_end;
};

// The simulated transport passes a status on as it is, so the server's status stands for what HTTP/2 would report.
class ClientChannelTest : public ::testing::Test {
 protected:
  ClientChannelTest() { world_.network().SetDefaultLink({.latency_min = 1ms, .latency_max = 1ms}); }

  void Run() { world_.scheduler().RunFor(2s); }
  void Ask(Duration timeout = {}) {
    asked_.push_back(channel_->Ask("/unary", {}, {.metadata = {}, .timeout = timeout}, [this](Result<UnaryResult> got) {
      answers_.push_back(got ? ToString(got->status.code) : "error: " + got.error().message);
    }));
  }
  std::unique_ptr<ChannelEvents> Open() {
    auto call = std::make_unique<ChannelEvents>(channel_->Open("/stream", {}));
    call->stream->Read(10);
    return call;
  }
  static Status Retired() { return UnseenStatus(Unseen::kRetired, "retired"); }

  simulation::World world_{1};
  simulation::Host& client_ = world_.AddHost("client");
  simulation::Host& server_ = world_.AddHost("server");
  int dials_ = 0;
  int calls_ = 0;
  int calls_since_dial_ = 0;
  std::function<Status()> answer_ = [] { return Status(); };
  std::deque<ChannelEvents> served_;
  Handle unary_ = server_.server().ServeUnary("/unary", [this](std::unique_ptr<UnaryCall> call) {
    ++calls_;
    ++calls_since_dial_;
    call->Respond({.status = answer_(), .response = {}});
  });
  Handle streams_ = server_.server().ServeStream(
      "/stream", [this](std::unique_ptr<Stream> stream) { served_.emplace_back(std::move(stream)).stream->Read(10); });
  std::unique_ptr<ClientChannel> channel_ = std::make_unique<ClientChannel>(
      client_.environment().executor,
      [this](Duration timeout, ClientChannel::Dialled done) {
        ++dials_;
        calls_since_dial_ = 0;
        return client_.transport().Dial(server_.endpoint(), timeout, std::move(done));
      },
      ClientChannelOptions{.dial_timeout = 3s, .max_attempts = 40, .max_kept_bytes = 1000});
  std::vector<std::string> answers_;
  std::vector<Handle> asked_;
};

TEST_F(ClientChannelTest, ARetiredConnectionLastsAsLongAsItsCalls) {
  auto open = Open();
  answer_ = [&] { return dials_ == 1 ? Retired() : Status(); };
  Ask();
  Run();
  EXPECT_THAT(answers_, ElementsAre("OK"));
  EXPECT_EQ(world_.network().connections(), 2U);
  served_.at(0).stream->Send(Bytes("late"));
  served_.at(0).stream->Finish({});
  Run();
  EXPECT_THAT(open->heard, ::testing::Contains("late"));
  EXPECT_EQ(open->end, Status());
  open.reset();
  served_.clear();
  Ask();
  Run();
  EXPECT_EQ(world_.network().connections(), 1U);
  EXPECT_EQ(dials_, 2);
}

TEST_F(ClientChannelTest, ARefusedCallIsRepeatedOnItsConnectionAFewTimes) {
  answer_ = [] { return UnseenStatus(Unseen::kRefused, "refused"); };
  Ask();
  Run();
  EXPECT_THAT(answers_, ElementsAre("error: the server has not taken the call in 10 attempts: refused"));
  EXPECT_EQ(calls_, 10);
  EXPECT_EQ(dials_, 1);
}

TEST_F(ClientChannelTest, AllCallsFailSoonIfNoConnectionTakesAny) {
  answer_ = Retired;
  for (int i = 0; i < 50; ++i) Ask();
  Run();
  EXPECT_EQ(answers_.size(), 50U);
  EXPECT_THAT(answers_, Each(HasSubstr("in 10 attempts")));
  EXPECT_EQ(dials_, 10);
}

TEST_F(ClientChannelTest, CallsWaitTheirTurnIfEachConnectionTakesOne) {
  answer_ = [&] { return calls_since_dial_ == 1 ? Status() : Retired(); };
  for (int i = 0; i < 45; ++i) Ask();
  Run();
  EXPECT_EQ(std::ranges::count(answers_, "OK"), 40);
  EXPECT_EQ(std::ranges::count(answers_, "error: the server has not taken the call in 40 attempts: retired"), 5);
}

TEST_F(ClientChannelTest, ACallThatTheServerMayHaveSeenIsNotRepeated) {
  answer_ = [] { return Status{.code = StatusCode::kUnavailable, .message = "busy", .details = {}}; };
  Ask();
  Run();
  const auto open = Open();
  answer_ = [&] {
    world_.network().ResetConnections(client_, server_);
    return Status();
  };
  Ask();
  Run();
  EXPECT_THAT(answers_, ElementsAre("UNAVAILABLE", ::testing::StartsWith("error: ")));
  EXPECT_EQ(open->end.value().code, StatusCode::kUnavailable);
  EXPECT_EQ(calls_, 2);
  EXPECT_EQ(dials_, 1);
}

TEST_F(ClientChannelTest, ARepeatedStreamSendsEverythingAgainAndItsUserNoticesNothing) {
  const auto call = Open();
  call->stream->Send(Bytes("one"));
  Run();
  served_.at(0).stream->Finish(Retired());
  ASSERT_TRUE(world_.scheduler().RunUntil([&] { return dials_ == 2; }, 1s));
  call->stream->Send(Bytes("two"));
  call->stream->HalfClose();
  EXPECT_EQ(call->stream->unsent(), 1U);
  Run();
  EXPECT_THAT(served_.at(1).heard, ElementsAre("one", "two", "half-closed"));
  EXPECT_EQ(call->sent, 2U);
  EXPECT_EQ(call->stream->unsent(), 0U);
  served_.at(1).stream->Send(Bytes("answer"));
  Run();
  EXPECT_THAT(call->heard, ElementsAre("answer"));
  EXPECT_FALSE(call->end);
}

TEST_F(ClientChannelTest, AStreamIsNotRepeatedAfterAnAnswerOrAfterMuchData) {
  const std::vector calls = {std::shared_ptr(Open()), std::shared_ptr(Open()), std::shared_ptr(Open())};
  Run();
  served_.at(0).stream->Send(Bytes("answer"));
  for (int i = 0; i < 2; ++i) calls[1]->stream->Send(Bytes(std::string(600, 'x')));
  calls[2]->stream->Send(Bytes(std::string(5000, 'x')));
  Run();
  for (ChannelEvents& served : served_) served.stream->Finish(Retired());
  Run();
  EXPECT_TRUE(calls[0]->end);
  EXPECT_TRUE(calls[1]->end);
  EXPECT_FALSE(calls[2]->end) << "a single message is kept, whatever its size";
  EXPECT_EQ(served_.size(), 4U);
}

TEST_F(ClientChannelTest, TheDeadlineHoldsWhileACallWaitsForAConnection) {
  world_.network().SetDialable(client_, server_, false);
  Ask(1s);
  Ask();
  Run();
  EXPECT_THAT(answers_, ElementsAre("DEADLINE_EXCEEDED"));
  Run();
  EXPECT_THAT(answers_, ElementsAre("DEADLINE_EXCEEDED", ::testing::StartsWith("error: ")));
}

TEST_F(ClientChannelTest, ACallbackMayDestroyTheChannel) {
  const auto open = Open();
  Run();
  const Handle first = channel_->Unary("/unary", {}, {}, [&](const UnaryResult&) { channel_.reset(); });
  Ask();
  Run();
  open->stream->Send(Bytes("to nobody"));
  EXPECT_EQ(channel_, nullptr);
  EXPECT_TRUE(answers_.empty());
  EXPECT_FALSE(open->end);
}

TEST_F(ClientChannelTest, TheEndOfAStreamMayDestroyTheChannelWhileItsConnectionBreaks) {
  const auto open = Open();
  open->on_end = [&] { channel_.reset(); };
  Run();
  world_.network().ResetConnections(client_, server_);
  Run();
  EXPECT_EQ(channel_, nullptr);
}

}  // namespace
}  // namespace grapevine::base
