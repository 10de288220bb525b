// A systematic search of the orders of events in which two peers dial each other, each to send a message
// (docs/protocol/connections.md#the-search-of-orders). GRAPEVINE_DEPARTURES sets the bound of the bounded
// searches, and widens the others if it is above 1.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <set>
#include <string>
#include <utility>

#include "base/ascii.h"
#include "scenarios/departure_explorer.h"
#include "scenarios/interleaving_explorer.h"
#include "scenarios/party.h"
#include "simulation/connection.h"
#include "support/seeds.h"

namespace grapevine::scenarios {
namespace {

using namespace std::chrono_literals;

// The first peer opens stream X, and the second one Y.
enum class CrossingFault {
  kNone,
  kResetOfX,
  kResetOfY,
  kLossOfX,  // A firewall forgets the connection, and tells neither end.
  kLossOfY,
  kHalfLossOfX,   // Only the responder learns that the established stream is gone, as when it has moved.
  kFirstRefuses,  // The peer's proxy resets its connections, and refuses new ones while it restarts.
  kSecondRefuses,
  kFirstStops,
  kSecondStops
};

struct CrossingSetup {
  PartyKind first = PartyKind::kNode;
  PartyKind second = PartyKind::kNode;
  CrossingFault fault = CrossingFault::kNone;
  // A check of a signature ends at any later moment, like the arrival of a message. Otherwise it ends at once.
  bool has_slow_checks = true;
  // If the second peer only answers, X has no spare. Once the answer has come, only the dial after a reset replaces X.
  bool do_both_dial = true;
};

// One order of events. The explorer decides it until the dials and redials are over; later events have a fixed order.
class CrossingRun final : private simulation::Chooser {
 public:
  CrossingRun(const CrossingSetup& setup, simulation::Chooser& explorer) : setup_(setup), explorer_(&explorer) {
    world_.scheduler().SetChooser(this);
    simulation::HostOptions options;
    options.costs = {0ns, setup.has_slow_checks ? 1us : 0us, 0ns, 0ns, 0ns, 0ns};
    first_ = MakeParty(setup.first, world_.AddHost("a", options), authority_);
    second_ = MakeParty(setup.second, world_.AddHost("b", options), authority_);
    first_->Watch(*second_);
    second_->Watch(*first_);
  }

  template <typename Explorer>
  void Cross(const Explorer& explorer) {
    constexpr std::uint64_t kLaneOfFault = 1;  // The lanes of hosts have much greater numbers.
    simulation::Scheduler& scheduler = world_.scheduler();
    setup_.do_both_dial ? Exchange(kFirstNonce) : first_->SendHello(*second_, kFirstNonce);
    if (setup_.fault != CrossingFault::kNone) {
      scheduler.ScheduleDetached(scheduler.Now(), nullptr, {simulation::EventKind::kFault, 0, kLaneOfFault},
                                 [this] { InjectFault(); });
    }
    scheduler.RunUntil([&] { return explorer.redundant(); }, 5s);
    explorer_ = nullptr;
  }

  // Returns the streams that both ends have.
  std::string Survivors() const {
    const OpenStreams at_first = first_->Streams(*second_);
    const OpenStreams at_second = second_->Streams(*first_);
    const bool x = at_first.outgoing > 0 && at_second.incoming > 0;
    const bool y = at_second.outgoing > 0 && at_first.incoming > 0;
    if (x && y) return "X and Y";
    if (x) return "X";
    return y ? "Y" : "none";
  }

  bool HasLostFirstMessage() const { return !BothHave(kFirstNonce); }

  // Lets the peers go on, and returns the first promise that is broken. It is empty if all are kept.
  std::string FindProblem() {
    if (setup_.fault == CrossingFault::kFirstStops) return FindProblemAfterStop(*first_, *second_);
    if (setup_.fault == CrossingFault::kSecondStops) return FindProblemAfterStop(*second_, *first_);
    if (setup_.fault == CrossingFault::kLossOfX || setup_.fault == CrossingFault::kLossOfY) {
      world_.scheduler().RunFor(2 * simulation::NetworkConfig().tcp_keepalive + kTrimTime);
    }
    if (Survivors() == "none") return "no stream is left";
    // A fault loses what is on its way, and a Fabric peer what it has queued on a stream that it replaces.
    const bool may_lose = setup_.fault != CrossingFault::kNone || setup_.second != PartyKind::kNode;
    if (!may_lose && HasLostFirstMessage()) return "a first message is lost";
    for (const std::uint64_t nonce : {kFirstNonce + 1, kFirstNonce + 2, kFirstNonce + 3}) {
      Exchange(nonce);
      world_.scheduler().RunFor(kTrimTime);
      if (!BothHave(nonce)) return "a later message is lost";
    }
    if (first_->repetitions() + second_->repetitions() > 0) return "a message came twice";
    const bool has_second_erred = setup_.second == PartyKind::kNode && second_->presumed_dead() > 0;
    if (first_->presumed_dead() > 0 || has_second_erred) return "a living peer is presumed dead";
    return world_.network().connections() == 1 ? "" : "not exactly one connection stays";
  }

  // Returns the events that the explorer has chosen.
  std::string Order() const {
    std::string text;
    for (const simulation::TraceEvent& event : order_) {
      text += fmt::format("{} at host {} in lane {:x}; ", ToString(event.info.kind), event.process, event.info.lane);
    }
    return text;
  }

 private:
  static constexpr std::uint64_t kFirstNonce = 1;
  static constexpr base::Duration kProxyRestart = 1500ms;
  static constexpr base::Duration kTrimTime = comm::CommConfig().trim_after;

  std::size_t Choose(const std::vector<simulation::TraceEvent>& pending) override {
    if (explorer_ == nullptr) return 0;
    const std::size_t chosen = explorer_->Choose(pending);
    order_.push_back(pending[chosen]);
    return chosen;
  }

  void Exchange(std::uint64_t nonce) {
    first_->SendDigest(*second_, nonce);
    second_->SendDigest(*first_, nonce);
  }
  bool BothHave(std::uint64_t nonce) const {
    return first_->digests().contains(nonce) && second_->digests().contains(nonce);
  }

  void InjectFault() {
    using enum CrossingFault;
    const CrossingFault fault = setup_.fault;
    if (fault == kFirstStops) return first_->Stop();
    if (fault == kSecondStops) return second_->Stop();
    if (fault == kHalfLossOfX) return LoseHalfOfX();
    const bool hits_x = fault == kResetOfX || fault == kLossOfX || fault == kSecondRefuses;
    simulation::Host& responder = (hits_x ? second_ : first_)->host();
    simulation::Network& network = world_.network();
    if (fault == kFirstRefuses || fault == kSecondRefuses) {
      network.SetProxy(responder, simulation::ProxyState::kRefuses);
      return world_.After(kProxyRestart, [&] { network.SetProxy(responder, simulation::ProxyState::kForwards); });
    }
    for (const auto& connection : network.AcceptedBy(responder)) {
      fault == kLossOfX || fault == kLossOfY ? connection->Forget() : connection->Reset();
    }
  }

  void LoseHalfOfX() {
    if (Survivors() != "X") return;
    for (const auto& connection : world_.network().AcceptedBy(second_->host())) {
      connection->Forget();
      second_->host().executor().Post(
          [connection] { connection->Break(simulation::SimulatedConnection::kServer, "lost"); });
    }
  }

  std::string FindProblemAfterStop(Party& stopped, Party& other) {
    other.SendDigest(stopped, kFirstNonce + 1);
    world_.scheduler().RunFor(kTrimTime);
    if (stopped.digests().contains(kFirstNonce + 1)) return "a stopped peer gets a message";
    if (stopped.presumed_dead() > 0) return "a living peer is presumed dead";
    if (other.presumed_dead() == 0) return "a stopped peer is not presumed dead";
    if (world_.network().connections() > 0) return "a connection stays";
    return stopped.repetitions() + other.repetitions() > 0 ? "a message came twice" : "";
  }

  const CrossingSetup setup_;
  simulation::Chooser* explorer_;
  std::vector<simulation::TraceEvent> order_;
  simulation::World world_{1};
  simulation::Authority authority_{1};
  std::unique_ptr<Party> first_;
  std::unique_ptr<Party> second_;
};

using CrossingOutcomes = std::set<std::string>;

constexpr std::array kModelledReleases = {std::pair(PartyKind::kFabric, "3.1.6"),
                                          std::pair(PartyKind::kFabric2, "2.5")};

// Checks each order until one fails, prints their number, and returns which streams have survived in any.
template <typename Explorer>
CrossingOutcomes SearchOrders(const std::string& name, const CrossingSetup& setup, Explorer explorer) {
  CrossingOutcomes outcomes;
  std::size_t orders = 0;
  while (explorer.Next()) {
    CrossingRun run(setup, explorer);
    run.Cross(explorer);
    if (explorer.redundant()) continue;
    ++orders;
    outcomes.insert(run.Survivors());
    const std::string problem = explorer.diverged() ? "a replay has other events" : run.FindProblem();
    if (problem.empty()) continue;
    ADD_FAILURE() << name << ": " << problem << " in order " << orders << ": " << run.Order();
    break;
  }
  fmt::print("{}: {} orders\n", name, orders);
  return outcomes;
}

std::size_t MaxDepartures() {
  const char* const given = std::getenv("GRAPEVINE_DEPARTURES");
  if (given == nullptr) return testing::Quick() ? 0 : 1;
  const auto departures = base::ParseNumber<std::size_t>(given);
  EXPECT_TRUE(departures) << "GRAPEVINE_DEPARTURES is no number";
  return departures.value_or(0);
}

void SearchBoundedOrders(const std::string& name, const CrossingSetup& setup) {
  SearchOrders(fmt::format("{}, departures up to {}", name, MaxDepartures()), setup,
               DepartureExplorer(MaxDepartures()));
}

// This lets dials and pings happen at once, which leaves all orders of the handshakes and what follows them.
InterleavingExplorer OrdersOfHandshakes() {
  return InterleavingExplorer({simulation::EventKind::kDial, simulation::EventKind::kCall});
}

TEST(Crossing, TwoNodesLoseNothingInAnyOrder) {
  const CrossingOutcomes all = {"X", "X and Y", "Y"};
  if (MaxDepartures() > 1) {
    EXPECT_EQ(SearchOrders("two Grapevine peers, all events", {}, InterleavingExplorer()), all);
  } else {
    EXPECT_EQ(SearchOrders("two Grapevine peers, all handshakes", {}, OrdersOfHandshakes()), all);
    SearchBoundedOrders("two Grapevine peers", {});
  }
}

TEST(Crossing, ANodeAndAFabricPeerKeepOneStreamInAnyOrder) {
  for (const auto& [kind, release] : kModelledReleases) {
    const CrossingSetup setup{.second = kind, .has_slow_checks = MaxDepartures() > 1};
    const std::string name = fmt::format("beside a model of Fabric {}, all handshakes", release);
    EXPECT_EQ(SearchOrders(name, setup, OrdersOfHandshakes()), (CrossingOutcomes{"X", "Y"})) << name;
  }
}

TEST(Crossing, TwoNodesReconnectAfterAResetAtAnyMoment) {
  SearchBoundedOrders("a reset of X", {.fault = CrossingFault::kResetOfX});
  SearchBoundedOrders("a reset of Y", {.fault = CrossingFault::kResetOfY});
  SearchBoundedOrders("a reset of the only stream", {.fault = CrossingFault::kResetOfX, .do_both_dial = false});
}

TEST(Crossing, TwoNodesReconnectAfterASilentLossAtAnyMoment) {
  SearchBoundedOrders("a loss of X", {.fault = CrossingFault::kLossOfX});
  SearchBoundedOrders("a loss of Y", {.fault = CrossingFault::kLossOfY});
  SearchBoundedOrders("a loss at one end", {.fault = CrossingFault::kHalfLossOfX, .do_both_dial = false});
}

TEST(Crossing, TwoNodesOutlastTheRestartOfAProxyAtAnyMoment) {
  SearchBoundedOrders("the first peer's proxy refuses", {.fault = CrossingFault::kFirstRefuses});
  SearchBoundedOrders("the second peer's proxy refuses", {.fault = CrossingFault::kSecondRefuses});
  SearchBoundedOrders("the only stream's proxy refuses",
                      {.fault = CrossingFault::kSecondRefuses, .do_both_dial = false});
}

TEST(Crossing, AStopAtAnyMomentLeavesNothingBehind) {
  SearchBoundedOrders("the first peer stops", {.fault = CrossingFault::kFirstStops});
  SearchBoundedOrders("the second peer stops", {.fault = CrossingFault::kSecondStops});
}

// This is the control: the same search finds what Fabric's rule loses.
TEST(Crossing, TwoFabricPeersLoseMessagesAndBothStreams) {
  for (const auto& [kind, release] : kModelledReleases) {
    SCOPED_TRACE(release);
    DepartureExplorer explorer(1);
    std::size_t orders = 0;
    std::size_t with_lost_message = 0;
    std::size_t without_stream = 0;
    for (; explorer.Next(); ++orders) {
      CrossingRun run({.first = kind, .second = kind}, explorer);
      run.Cross(explorer);
      if (run.HasLostFirstMessage()) ++with_lost_message;
      if (run.Survivors() == "none") ++without_stream;
    }
    fmt::print(
        "two models of Fabric {}, departures up to 1: {} orders, of which {} lose a message and {} both streams\n",
        release, orders, with_lost_message, without_stream);
    EXPECT_FALSE(explorer.diverged());
    EXPECT_GT(with_lost_message, 0U);
    EXPECT_GT(without_stream, 0U);
  }
}

}  // namespace
}  // namespace grapevine::scenarios
