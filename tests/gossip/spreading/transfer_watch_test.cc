// Waiting for the messages of peers on slow lines (docs/protocol/slow-links.md#waiting-or-asking).
#include "spreading/transfer_watch.h"

#include <gtest/gtest.h>

#include <deque>

#include "spreading/request_budget.h"
#include "spreading/station.h"

namespace grapevine::spreading {
namespace {

class TransferWatchTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kRate = 10'000;
  static constexpr comm::Cargo kAnswer = comm::Cargo::kStateResponse;

  Station& AddSender(std::size_t rate = kRate, base::Duration latency = 1ms) {
    Station& sender =
        senders_.emplace_back(world_->AddHost("sender" + std::to_string(senders_.size())), authority_, kOrg1);
    world_->network().AddSite({&sender.host}, {.upload = rate, .latency = latency, .queue = 10ms});
    self_.Send(sender, wire::Empty());
    Run(3s);
    return sender;
  }
  // Sends an answer that takes this time at kRate, and lets it begin.
  void Send(Station& sender, std::size_t seconds, const char* channel = kChannel) {
    sender.Send(self_, wire::StateResponse{{{.block = base::Bytes(std::string(seconds * kRate, 'x'))}}}, channel);
    Run(300ms);
  }
  void Run(base::Duration time) { world_->scheduler().RunFor(time); }
  // Returns a minute if it does not happen.
  double SecondsUntil(const std::function<bool()>& reached) {
    int tenths = 0;
    for (; tenths < 600 && !reached(); ++tenths) Run(100ms);
    return tenths / 10.0;
  }
  double SecondsUntilTrial() {
    EXPECT_TRUE(watch_.ShouldWait());
    return SecondsUntil([this] { return watch_.WantsChallenger(); });
  }
  void Disconnect(Station& sender) {
    self_.comm.CloseConn(sender.pki_id());
    sender.comm.CloseConn(self_.pki_id());
  }

  std::unique_ptr<simulation::World> world_ = MakeWorld(1);
  simulation::Authority authority_{1};
  Station self_{world_->AddHost("self"), authority_, kOrg1};
  std::deque<Station> senders_;
  TransferWatch watch_{self_.host.executor(), self_.comm,
                       [](const comm::Arrival& arrival) { return arrival.channel == kChannel; }};
};

TEST_F(TransferWatchTest, AnAnswerIsAwaitedWhileItOrAMessageBeforeItArrives) {
  struct Row {
    const char* channel;
    std::size_t sending;
    double awaited;
  };
  // The wait for a long answer ends with the trial. A large message gets a second more, and another one 30 s at most.
  for (const Row& row : {Row{kChannel, 0, 2}, Row{kChannel, 8, 9.1}, Row{kChannel, 50, 17}, Row{"other", 8, 9.1},
                         Row{"other", 50, 30}}) {
    Station& sender = AddSender();
    Send(sender, row.sending, row.channel);
    bool has_expired = false;
    const base::Handle wait = watch_.AwaitAnswer(sender.pki_id(), 2s, [&] { has_expired = true; });
    EXPECT_NEAR(SecondsUntil([&] { return has_expired; }), row.awaited, 0.4) << row.channel << row.sending;
    Disconnect(sender);
    Run(5s);
  }
}

TEST_F(TransferWatchTest, OtherRequestsWaitFromARequestUntilItsAnswerHasArrivedOrFailsToBegin) {
  Station& sender = AddSender(kRate, 100ms);
  watch_.Requested(sender.pki_id(), kAnswer);
  EXPECT_FALSE(watch_.ShouldWait(kAnswer));
  EXPECT_NEAR(SecondsUntil([this] { return !watch_.ShouldWait(); }), 0.5, 0.2);
  watch_.Requested(sender.pki_id(), kAnswer);
  watch_.Answered(sender.pki_id(), kAnswer, 0);
  EXPECT_FALSE(watch_.ShouldWait());
  EXPECT_FALSE(watch_.IsWaitingFor(sender.pki_id()));
  Send(sender, 3);
  EXPECT_TRUE(watch_.ShouldWait());
  EXPECT_FALSE(watch_.ShouldWait(kAnswer));
  watch_.SetBusy([this](const wire::PkiId& peer) { return peer == self_.pki_id(); });
  EXPECT_TRUE(watch_.IsOccupied(self_.pki_id()));
  EXPECT_FALSE(watch_.IsOccupied(sender.pki_id()));
  Run(5s);
  const std::uint64_t looks = world_->network().progress_reads();
  Run(5s);
  EXPECT_EQ(world_->network().progress_reads(), looks) << "no timer runs while nothing arrives";
}

TEST_F(TransferWatchTest, AChallengerIsCancelledUnlessItIsFasterOrTheSenderHasFailed) {
  for (const std::string event : {"faster", "nothing", "sender fails", "sender delivers"}) {
    SCOPED_TRACE(event);
    Station& sender = AddSender();
    Station& challenger = AddSender(event == "faster" ? 2 * kRate : kRate);
    Send(sender, 50);
    EXPECT_NEAR(SecondsUntilTrial(), 15, 0.2);
    watch_.Requested(challenger.pki_id(), kAnswer);
    Send(challenger, 50);
    if (event.starts_with("sender")) Disconnect(sender);
    if (event == "sender delivers") watch_.Advanced();
    Run(4500ms);
    EXPECT_EQ(watch_.IsWaitingFor(challenger.pki_id()), event == "faster" || event == "sender fails");
    EXPECT_EQ(watch_.IsWaitingFor(sender.pki_id()), event == "nothing");
    Disconnect(sender);
    Disconnect(challenger);
    Run(event == "faster" ? 1s : 11min);
  }
}

TEST_F(TransferWatchTest, ShortUsefulMessagesGetThirtySecondsAndAQuickSmallAnswerDoesNotBeatThem) {
  Station& sender = AddSender();
  for (int i = 0; i < 6; ++i) Send(sender, 7);
  EXPECT_NEAR(SecondsUntil([this] {
                watch_.Advanced();
                return !watch_.ShouldWait();
              }),
              30, 0.2);
  watch_.Requested(self_.pki_id(), kAnswer);
  Run(100ms);
  watch_.Answered(self_.pki_id(), kAnswer, 1);
  EXPECT_TRUE(watch_.ShouldWait());
}

TEST_F(TransferWatchTest, ASenderOfUselessMessagesIsNotWaitedForDuringTenMinutesUnlessItIsAsked) {
  Station& sender = AddSender();
  for (const std::string then : {"is asked", "is forgiven", "stays slow"}) {
    for (int i = 0; i < 4; ++i) Send(sender, 3);
    EXPECT_NEAR(SecondsUntil([this] { return !watch_.ShouldWait(); }), 7, 0.4) << then;
    Run(then == "is forgiven" ? 11min : 9min);
    watch_.Look();
    if (then == "is asked") watch_.Requested(sender.pki_id(), kAnswer);
    Send(sender, 2);
    EXPECT_EQ(watch_.ShouldWait(), then != "stays slow") << then;
    Run(5s);
  }
}

TEST(RequestBudgetRule, AllowsWhatAllSourcesDeliverInThreeSecondsAndSixRoundTrips) {
  RequestBudget budget(1);
  const RequestBudget::Mark mark = budget.Sent({});
  for (const double items : {60, 120}) {
    budget.Answered(mark, 10, 1'000'000, base::SteadyTime(1s), 500ms);
    EXPECT_NEAR(static_cast<double>(budget.items()), items, 1);
  }
}

}  // namespace
}  // namespace grapevine::spreading
