#include "operations/logged_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "operations/log_output.h"
#include "simulation/world.h"

namespace grapevine::runtime {
namespace {

class LoggedCallsTest : public ::testing::Test, public base::StreamHandler {
 protected:
  LoggedCallsTest() {
    const base::Handle dial = client_.transport().Dial(
        peer_.endpoint(), 3s, [this](auto dialled) { connection_ = std::move(dialled.value()); });
    Run();
  }

  void Run() { world_.scheduler().RunFor(2s); }
  void Ask() {
    asked_ = connection_->Unary("/a.B/Ask", base::Bytes("?"), {}, [](const base::UnaryResult&) {});
    Run();
  }
  void OpenStream() {
    opened_ = connection_->Open("/a.B/Follow", {});
    opened_->SetHandler(*this);
    Run();
  }
  void LogEachCall() { output_.SetSpec(ParseLogSpec("comm.grpc.server=info").value()); }

  void OnMessage(base::Bytes) override {}
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status&) override { ++ends_; }

  std::vector<nlohmann::json> lines_;
  LogOutput output_{{.format = LogFormat::kJson,
                     .write = [this](std::string_view line) { lines_.push_back(nlohmann::json::parse(line)); }}};
  simulation::World world_{1};
  simulation::Host& peer_ = world_.AddHost("peer");
  simulation::Host& client_ = world_.AddHost("client");
  const std::unique_ptr<base::Server> server_ =
      LogCalls(peer_.executor(), peer_.server(), base::Logger(&output_, std::string(kCallLogger)), {});
  std::unique_ptr<base::UnaryCall> call_;
  std::unique_ptr<base::Stream> stream_;
  const base::Handle unary_ = server_->ServeUnary("/a.B/Ask", [this](auto call) { call_ = std::move(call); });
  const base::Handle streaming_ = server_->ServeStream("/a.B/Follow", [this](auto stream) {
    stream_ = std::move(stream);
    stream_->SetHandler(*this);
  });
  std::unique_ptr<base::Connection> connection_;
  base::Handle asked_;
  std::unique_ptr<base::Stream> opened_;
  int ends_ = 0;
};

TEST_F(LoggedCallsTest, ACallHasOneLineOnceThatIsAskedFor) {
  Ask();
  call_->Respond({});
  EXPECT_THAT(lines_, ::testing::IsEmpty());
  LogEachCall();
  Ask();
  const std::string address = call_->peer().address;
  call_->Respond({.status = {.code = base::StatusCode::kNotFound, .message = "no key", .details = {}}, .response = {}});
  call_.reset();
  ASSERT_EQ(lines_.size(), 1U);
  nlohmann::json& line = lines_[0];
  EXPECT_EQ(line["msg"], "unary call completed");
  EXPECT_EQ(line["grpc.service"], "a.B");
  EXPECT_EQ(line["grpc.method"], "Ask");
  EXPECT_EQ(line["grpc.peer_address"], address);
  EXPECT_EQ(line["grpc.code"], "NotFound");
  EXPECT_EQ(line["error"], "rpc error: code = NotFound desc = no key");
  EXPECT_NEAR(line["grpc.call_duration"].get<double>(), 2, 0.5);
}

TEST_F(LoggedCallsTest, AStreamHasOneLineHoweverItEnds) {
  LogEachCall();
  OpenStream();
  stream_->Finish({});
  Run();
  OpenStream();
  ends_ = 0;
  opened_.reset();
  Run();
  EXPECT_EQ(ends_, 1) << "the server's handler hears of the cancellation";
  EXPECT_EQ(lines_.size(), 2U);
  OpenStream();
  stream_.reset();
  std::vector<std::string> codes;
  for (const auto& line : lines_) codes.push_back(line.at("grpc.code").get<std::string>());
  EXPECT_THAT(codes, ::testing::ElementsAre("OK", "Canceled", "Canceled"));
  EXPECT_EQ(lines_.at(0)["msg"], "streaming call completed");
}

}  // namespace
}  // namespace grapevine::runtime
