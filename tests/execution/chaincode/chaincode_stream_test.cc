#include "chaincode/chaincode_stream.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "chaincode/given_stream.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using namespace std::chrono_literals;

class ChaincodeStreamTest : public ::testing::Test {
 protected:
  void Open(StreamConfig config = {}) {
    stream_ = std::make_unique<ChaincodeStream>(
        world_.environment(), chaincode_.MakeStream(), ChaincodeConfig(), config,
        ChaincodeStream::Observer{.registers = [](const std::string& id) -> base::Result<void> {
                                    if (id == "basic:1") return {};
                                    return base::Fail(base::ErrorCode::kDenied, "nobody asked for {}", id);
                                  },
                                  .ready = [] {},
                                  .over =
                                      [this](const std::string& reason) {
                                        over_ = reason;
                                        stream_.reset();
                                      }});
  }
  void OpenAndRegister(StreamConfig config = {}) {
    Open(config);
    chaincode_.Register("basic:1");
    world_.Run();
    ASSERT_TRUE(stream_->is_ready());
    chaincode_.heard.clear();
  }
  // Requests are answered with "answer", unless answers_ is false.
  void Invoke(const std::string& transaction_id, base::Duration timeout = 30s) {
    invocations_[transaction_id] = stream_->Execute(
        {.is_init = false, .channel = "ch", .transaction_id = transaction_id, .input = "input", .proposal = "proposal"},
        timeout,
        [this](const Request&, Responder respond) {
          if (answers_) {
            respond(answer_);
          } else {
            waiting_.push_back(std::move(respond));
          }
          return base::Handle([this] { ++released_; });
        },
        [this, transaction_id](const base::Result<Message>& outcome) {
          outcomes_[transaction_id] = outcome ? outcome->payload() : outcome.error().message;
        });
  }
  std::vector<std::string> Heard() const {
    std::vector<std::string> heard;
    for (const Message& message : chaincode_.heard) {
      heard.push_back(Message::Type_Name(message.type()) + " " + message.txid() + " " + message.payload());
    }
    return heard;
  }

  std::size_t released_ = 0;  // So many handles of requests were destroyed.
  ChaincodeWorld world_;
  GivenChaincode chaincode_{world_.executor};
  std::unique_ptr<ChaincodeStream> stream_;
  std::string over_;
  bool answers_ = true;
  base::Result<std::string> answer_ = "answer";
  std::vector<Responder> waiting_;
  std::map<std::string, base::Handle> invocations_;
  std::map<std::string, std::string> outcomes_;
};

TEST_F(ChaincodeStreamTest, RegistersAndRuns) {
  Open();
  EXPECT_FALSE(stream_->is_ready());
  chaincode_.Register("basic:1");
  world_.Run();
  ASSERT_EQ(chaincode_.heard.size(), 2U);
  EXPECT_EQ(chaincode_.heard[0].type(), Message::REGISTERED);
  EXPECT_EQ(chaincode_.heard[1].type(), Message::READY);
  chaincode_.heard.clear();
  Invoke("t1");
  world_.Run();
  EXPECT_THAT(Heard(), ::testing::ElementsAre("TRANSACTION t1 input"));
  chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  world_.Run();
  EXPECT_EQ(Heard().back(), "RESPONSE t1 answer");
  chaincode_.Send(MessageOf(Message::COMPLETED, "t1", "result"));
  world_.Run();
  EXPECT_EQ(outcomes_["t1"], "result");
  EXPECT_EQ(stream_->running(), 0U);
}

TEST_F(ChaincodeStreamTest, ALargeAnswerIsReleasedInTheEventThatReportsItAsSent) {
  OpenAndRegister();
  Invoke("t1");
  answers_ = false;
  chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  world_.Run();
  chaincode_.takes = false;
  waiting_.at(0)(std::string(100'000, 'x'));
  const std::uint64_t events = world_.scheduler.executed();
  world_.scheduler.RunFor(1s);
  EXPECT_EQ(world_.scheduler.executed(), events) << "nothing polls the stream";
  EXPECT_EQ(released_, 0U);
  chaincode_.Take();
  world_.Run();
  EXPECT_EQ(released_, 1U);
}

TEST_F(ChaincodeStreamTest, RefusesOtherPackages) {
  Open();
  chaincode_.Register("other:1");
  world_.Run();
  EXPECT_EQ(over_, "nobody asked for other:1");
  EXPECT_FALSE(chaincode_.is_open());
}

TEST_F(ChaincodeStreamTest, ErrorsNameTheRequest) {
  OpenAndRegister();
  Invoke("t1");
  answer_ = base::Fail(base::ErrorCode::kDenied, "no");
  chaincode_.Send(MessageOf(Message::PUT_STATE, "t1"));
  chaincode_.Send(MessageOf(Message::PUT_STATE, "unknown"));
  world_.Run();
  EXPECT_EQ(Heard()[1], "ERROR t1 PUT_STATE failed: transaction ID: t1: no");
  EXPECT_THAT(Heard()[2], EndsWith("no ledger context"));
}

TEST_F(ChaincodeStreamTest, ATransactionRunsOnceAtATime) {
  OpenAndRegister();
  Invoke("t1");
  const base::Handle first = std::move(invocations_["t1"]);
  Invoke("t1");
  world_.Run();
  EXPECT_EQ(outcomes_["t1"], "txid: t1(ch) exists");
  EXPECT_EQ(stream_->running(), 1U);
}

TEST_F(ChaincodeStreamTest, ARepeatedTransactionGetsNothingOfAnAbandonedExecution) {
  OpenAndRegister();
  for (const std::string id : {"cancelled", "timed out"}) {
    Invoke(id, 4s);
    if (id == "timed out") world_.scheduler.RunFor(1h);
    invocations_.clear();
    outcomes_.clear();
    chaincode_.heard.clear();
    Invoke(id);
    chaincode_.Send(MessageOf(Message::PUT_STATE, id));
    chaincode_.Send(MessageOf(Message::COMPLETED, id, "first"));
    chaincode_.Send(MessageOf(Message::PUT_STATE, id));
    chaincode_.Send(MessageOf(Message::COMPLETED, id, "second"));
    world_.Run();
    EXPECT_THAT(Heard(), ElementsAre(EndsWith("no ledger context"), HasSubstr("TRANSACTION"), HasSubstr("RESPONSE")));
    EXPECT_EQ(outcomes_[id], "second");
  }
}

TEST_F(ChaincodeStreamTest, ARepetitionThatEndsWhileItWaitsNeitherFreesNorKeepsTheId) {
  OpenAndRegister();
  for (int i = 0; i < 3; ++i) {
    Invoke("t1", 4s);
    world_.scheduler.RunFor(5s);
    EXPECT_EQ(std::exchange(outcomes_["t1"], ""), "timeout expired while executing transaction");
  }
  chaincode_.Send(MessageOf(Message::ERROR, "t1"));
  world_.Run();
  EXPECT_EQ(Heard().size(), 1U);
  Invoke("t1");
  EXPECT_EQ(Heard().size(), 2U);
}

TEST_F(ChaincodeStreamTest, TooManyExecutionsThatNeverEndCloseTheStream) {
  OpenAndRegister();
  for (std::size_t i = 0; i < 10'000; ++i) Invoke(std::to_string(i));
  world_.scheduler.RunFor(1h);
  Invoke("one more");
  invocations_.clear();
  world_.scheduler.RunFor(29s);
  EXPECT_EQ(over_, "") << "a cancellation alone does not close it";
  world_.scheduler.RunFor(2s);
  EXPECT_THAT(over_, HasSubstr("has not ended 10001 transactions"));
}

TEST_F(ChaincodeStreamTest, SilenceEndsOneTransactionOnly) {
  OpenAndRegister();
  Invoke("slow", 4s);
  Invoke("other", 30s);
  world_.scheduler.RunFor(5s);
  EXPECT_EQ(outcomes_["slow"], "timeout expired while executing transaction");
  chaincode_.Send(MessageOf(Message::COMPLETED, "slow", "late"));
  chaincode_.Send(MessageOf(Message::COMPLETED, "other", "result"));
  world_.Run();
  EXPECT_EQ(outcomes_["slow"], "timeout expired while executing transaction");
  EXPECT_EQ(outcomes_["other"], "result");
}

TEST_F(ChaincodeStreamTest, ARequestIsAnsweredWhenTimeIsOver) {
  OpenAndRegister();
  Invoke("slow", 4s);
  answers_ = false;
  chaincode_.Send(MessageOf(Message::INVOKE_CHAINCODE, "slow"));
  world_.scheduler.RunFor(5s);
  EXPECT_EQ(outcomes_["slow"], "timeout expired while executing transaction");
  EXPECT_THAT(Heard().back(), HasSubstr("INVOKE_CHAINCODE failed: transaction ID: slow: no ledger context"));
  const std::size_t heard = Heard().size();
  waiting_[0]("too late");
  world_.Run();
  EXPECT_EQ(Heard().size(), heard);
}

TEST_F(ChaincodeStreamTest, EndsWithAllItsTransactions) {
  OpenAndRegister();
  Invoke("t1");
  Invoke("t2");
  chaincode_.HangUp();
  world_.Run();
  EXPECT_EQ(outcomes_["t1"], "chaincode stream terminated");
  EXPECT_EQ(outcomes_["t2"], "chaincode stream terminated");
  EXPECT_THAT(over_, HasSubstr("it was killed"));
}

// Java's library waits for each answer without end, and has five threads.
TEST_F(ChaincodeStreamTest, WhatIsForgottenGetsItsAnswerAndNoOther) {
  OpenAndRegister();
  Invoke("t1");
  answers_ = false;
  chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  world_.Run();
  chaincode_.heard.clear();
  invocations_.clear();
  EXPECT_EQ(stream_->running(), 0U);
  EXPECT_THAT(Heard(), ElementsAre(HasSubstr("no ledger context")));
  chaincode_.heard.clear();
  waiting_[0]("too late");
  chaincode_.Send(MessageOf(Message::COMPLETED, "t1", "result"));
  world_.Run();
  EXPECT_THAT(Heard(), IsEmpty());
  EXPECT_THAT(outcomes_, IsEmpty());
}

// An answer to each would end the streams of Fabric's libraries.
TEST_F(ChaincodeStreamTest, ASecondRequestBeforeTheAnswerIsDropped) {
  OpenAndRegister();
  Invoke("t1");
  answers_ = false;
  chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  chaincode_.Send(MessageOf(Message::PUT_STATE, "t1"));
  world_.Run();
  ASSERT_EQ(waiting_.size(), 1U);
  waiting_[0]("answer");
  EXPECT_EQ(Heard().back(), "RESPONSE t1 answer");
  EXPECT_EQ(Heard().size(), 2U);
}

TEST_F(ChaincodeStreamTest, WrongMessagesEndIt) {
  OpenAndRegister();
  Invoke("t1");
  chaincode_.SendBytes("text that is no message");
  world_.Run();
  EXPECT_THAT(over_, HasSubstr("no message"));
  EXPECT_EQ(outcomes_["t1"], "chaincode stream terminated");
  for (const Message::Type type : {Message::REGISTER, Message::TRANSACTION, Message::RESPONSE}) {
    over_.clear();
    OpenAndRegister();
    chaincode_.Send(MessageOf(type, "t1"));
    world_.Run();
    EXPECT_THAT(over_, HasSubstr(Message::Type_Name(type)));
  }
}

TEST_F(ChaincodeStreamTest, AFloodWaitsUntilAnswersAreTaken) {
  constexpr std::size_t kMaxUnsent = 10;
  OpenAndRegister({.max_unsent = kMaxUnsent});
  Invoke("t1");
  chaincode_.takes = false;
  constexpr std::size_t kRequests = 1000;
  for (std::size_t i = 0; i < kRequests; ++i) chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  world_.Run();
  EXPECT_LE(chaincode_.heard.size(), kMaxUnsent + 1);
  EXPECT_GE(chaincode_.waiting(), kRequests - kMaxUnsent - 1);
  chaincode_.takes = true;
  chaincode_.Take();
  world_.Run();
  EXPECT_EQ(chaincode_.heard.size(), kRequests + 1);
}

TEST_F(ChaincodeStreamTest, AnAnswerThatIsTooLargeIsAnError) {
  constexpr std::size_t kMaxBytes = 1000;
  OpenAndRegister({.max_message_bytes = kMaxBytes});
  Invoke("t1");
  answer_ = std::string(kMaxBytes + 1, 'x');
  chaincode_.Send(MessageOf(Message::GET_STATE, "t1"));
  world_.Run();
  EXPECT_THAT(Heard().back(), HasSubstr("has 1001 bytes"));
  chaincode_.Send(MessageOf(Message::COMPLETED, "t1", "result"));
  world_.Run();
  EXPECT_EQ(outcomes_["t1"], "result");
}

TEST_F(ChaincodeStreamTest, SendsNoKeepaliveToNodeJs) {
  chaincode_.metadata = {{"accept-encoding", "identity,deflate,gzip"}};
  OpenAndRegister({.keepalive = 60s});
  world_.scheduler.RunFor(150s);
  EXPECT_THAT(Heard(), IsEmpty());
}

TEST_F(ChaincodeStreamTest, KeepsTheStreamInUseIfAsked) {
  OpenAndRegister({.keepalive = 60s});
  chaincode_.Send(MessageOf(Message::KEEPALIVE, ""));
  world_.scheduler.RunFor(150s);
  EXPECT_THAT(Heard(), ::testing::ElementsAre("KEEPALIVE  ", "KEEPALIVE  "));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
