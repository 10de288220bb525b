#include "privatedata/custody_sequences.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <sstream>
#include <utility>

#include "base/random.h"

namespace grapevine::custody {
namespace {

constexpr std::size_t kStepsOfSequence = 30;
// Reconciliation and erasure each pause for up to a minute, and a value may have to pass through another peer.
constexpr std::array kSettlingSeconds = {2, 10, 60, 180};
constexpr std::chrono::minutes kHourAndSweeps{64};

struct Step {
  std::string verb;
  std::size_t peer = 0;
  std::uint64_t number = 0;
  std::string actions{};
};
using Steps = std::vector<Step>;

Steps ParseSteps(const std::string& text) {
  Steps steps;
  std::istringstream all(text);
  for (std::string one; std::getline(all, one, ';');) {
    Step& step = steps.emplace_back();
    std::istringstream(one) >> step.verb >> step.peer >> step.actions;
    if (step.actions.find_first_of("0123456789") == 0) step.number = std::stoull(std::exchange(step.actions, {}));
  }
  return steps;
}

std::string PrintSteps(const Steps& steps) {
  std::string text;
  for (const Step& step : steps) {
    text += (text.empty() ? "" : "; ") + step.verb;
    if (step.verb != "check") text += " " + std::to_string(step.peer);
    if (step.number != 0) text += " " + std::to_string(step.number);
    if (!step.actions.empty()) text += " " + step.actions;
  }
  return text;
}

class Player {
 public:
  explicit Player(const MakeDriver& make) : driver_(make()) {}

  // Removes the steps after the one that breaks a promise.
  std::string Play(Steps& steps) {
    Define(0, 1);
    for (std::size_t peer = 0; peer < kPeers; ++peer) driver_->Start(peer);
    Deliver();
    for (std::size_t i = 0; i < steps.size(); ++i) {
      Take(steps[i]);
      if (!broken_.empty()) steps.resize(i + 1);
    }
    if (broken_.empty()) Take({"check"});
    for (std::size_t peer = 0; peer < kPeers; ++peer) Pull(peer);
    return broken_;
  }

 private:
  void Take(const Step& step) {
    const bool kills = step.verb == "kill" || step.verb == "power";
    if (kills || step.verb == "check") FinishKill();
    if (step.verb == "check") return Check();
    if (kills) {
      if (!model_.peers[step.peer].is_running) return;
      kill_ = step;
      return driver_->PlanKill(step.peer, step.number + 1, step.verb == "power");
    }
    if (!Transact(step) && !Operate(step) && !Repair(step)) broken_ = "unknown verb: " + step.verb;
    Deliver();
    FinishKill();
    for (std::size_t peer = 0; peer < kPeers && broken_.empty(); ++peer) {
      if (model_.peers[peer].is_running) broken_ = model_.CheckStrict(peer, driver_->ObserveStrict(peer));
    }
  }

  void FinishKill() {
    if (!kill_) return;
    driver_->FinishKill(kill_->peer);
    if (kill_->verb == "power") {
      PeerModel& peer = model_.peers[kill_->peer];
      peer.folder.fetched.clear();
      peer.may_be_behind = !peer.is_running;
    }
    kill_.reset();
  }

  void Deliver() {
    for (std::size_t peer = 0; peer < kPeers; ++peer) {
      if (!model_.peers[peer].is_running) continue;
      if (model_.peers[peer].is_cut_off) {
        model_.Commit(peer);  // A snapshot brings transactions without any connection.
        continue;
      }
      driver_->CatchUp(peer);
      model_.CatchUp(peer);
    }
    driver_->Run(std::chrono::seconds(1));
  }

  void Order(std::size_t network, Transaction last) {
    pending_[network].push_back(std::move(last));
    driver_->Order(network, model_.Order(network, std::exchange(pending_[network], {})));
  }

  void Define(std::size_t network, std::uint64_t others) {
    Transaction definition = model_.NewTransaction(network, "");
    definition.members = members_[network] = 2 * others + 1;
    Order(network, std::move(definition));
  }

  bool Transact(const Step& step) {
    const std::size_t network = model_.peers[step.peer].folder.ledger.network;
    if (step.verb == "members") {
      Define(network, step.number);
    } else if (step.verb == "blocks") {
      for (std::uint64_t i = 0; i <= step.number; ++i) Order(network, model_.NewTransaction(network, ""));
    } else if (step.verb == "duplicate") {
      if (step.number >= sent_[network].size()) return true;
      Transaction transaction = sent_[network][sent_[network].size() - 1 - step.number];
      transaction.is_duplicate = true;
      Order(network, std::move(transaction));
    } else if (!step.actions.empty()) {
      Transaction transaction = model_.NewTransaction(network, step.actions);
      transaction.is_valid = step.verb != "invalid";
      if (step.verb != "lose" && model_.peers[step.peer].is_running) {
        model_.Endorse(step.peer, transaction, driver_->Endorse(step.peer, transaction, members_[network]));
      }
      if (step.verb == "abandon") return true;
      sent_[network].push_back(transaction);
      // A policy gets a block of its own, because it conflicts with other writes of its key there.
      const bool sets_policy = step.actions.contains('~');
      if (sets_policy && !pending_[network].empty()) Order(network, model_.NewTransaction(network, ""));
      step.verb == "endorse" && !sets_policy ? pending_[network].push_back(transaction) : Order(network, transaction);
    } else {
      return false;
    }
    return true;
  }

  bool Operate(const Step& step) {
    PeerModel& peer = model_.peers[step.peer];
    if (step.verb == "cut" || step.verb == "heal") {
      peer.is_cut_off = step.verb == "cut";
      driver_->SetCutOff(step.peer, peer.is_cut_off);
    } else if (step.verb == "stop" || step.verb == "start") {
      SetRunning(step.peer, step.verb == "start");
    } else if (step.verb == "pull") {
      FinishKill();
      Pull(step.peer);
    } else if (step.verb == "hour") {
      FinishKill();
      driver_->Run(kHourAndSweeps);
      model_.PassHour();
    } else if (step.verb == "snapshot") {
      const Extent& ledger = peer.folder.ledger;
      if (!peer.is_running || ledger.height <= std::max<std::uint64_t>(ledger.first, 1)) return true;
      driver_->Snapshot(step.peer);
      snapshots_.insert(snapshots_.begin(), {ledger.network, ledger.height, ledger.height});
    } else if (step.verb == "backup") {
      if (!peer.is_running) return true;
      FinishKill();
      driver_->Backup(step.peer);
      backups_[step.peer] = peer.folder;
    } else {
      return false;
    }
    return true;
  }

  // Takes the steps for which the peer is stopped and started again.
  bool Repair(const Step& step) {
    Folder& folder = model_.peers[step.peer].folder;
    Extent& ledger = folder.ledger;
    SetRunning(step.peer, false);
    if (step.verb == "join") {
      Join(step.peer, {.network = step.number});
    } else if (step.verb == "join-snapshot") {
      if (!snapshots_.empty()) Join(step.peer, snapshots_[step.number % snapshots_.size()]);
    } else if (step.verb == "unjoin") {
      driver_->Unjoin(step.peer);
      folder = {};
      Join(step.peer, step.number == 0 || step.number > snapshots_.size() ? Extent() : snapshots_[step.number - 1]);
    } else if (step.verb == "rollback" || step.verb == "reset") {
      const std::uint64_t height = step.verb == "reset" ? 1 : ledger.height - std::min(ledger.height, step.number + 1);
      if (height > ledger.first && height < ledger.height) {
        driver_->RollBack(step.peer, height);
        ledger.height = height;
      }
    } else if (step.verb == "rebuild") {
      driver_->Rebuild(step.peer);
    } else if (step.verb == "take-over") {
      driver_->TakeOver(step.peer);
    } else if (step.verb != "restore" && step.verb != "restore-over") {
      return false;
    } else if (const auto& backup = backups_[step.peer]) {
      driver_->Restore(step.peer, step.verb == "restore-over");
      folder = *backup;
    }
    SetRunning(step.peer, true);
    if (ledger.first > 0 && step.verb == "join-snapshot") Observe(step.peer);
    return true;
  }

  void SetRunning(std::size_t peer, bool is_running) {
    if (std::exchange(model_.peers[peer].is_running, is_running) == is_running) return;
    is_running ? driver_->Start(peer) : driver_->Stop(peer);
  }

  // A peer may refuse only if it has been in another network. Its operator then returns to the last one.
  void Join(std::size_t peer, Extent ledger) {
    if (model_.height(ledger.network) == 1) {
      Define(ledger.network, 3);
      for (const char* actions : {"+a+b+x", "!a+c"})
        Order(ledger.network, model_.NewTransaction(ledger.network, actions));
    }
    has_strayed_[peer] = has_strayed_[peer] || ledger.network != 0;
    if (!driver_->Join(peer, ledger)) {
      ledger = {.network = model_.peers[peer].folder.ledger.network};
      if (!has_strayed_[peer] || !driver_->Join(peer, ledger)) broken_ = "a right join is refused";
    }
    model_.Rejoin(peer, ledger);
  }

  void Pull(std::size_t asker) {
    for (std::size_t giver = 0; giver < kPeers && broken_.empty() && !model_.peers[asker].is_cut_off; ++giver) {
      const std::vector<const Set*> sets = model_.Unordered(giver);
      if (giver == asker || !model_.peers[giver].is_running || model_.peers[giver].is_cut_off || sets.empty()) continue;
      if (const auto answer = driver_->Pull(asker, giver, sets)) broken_ = model_.CheckPulled(asker, giver, *answer);
    }
  }

  Observation Observe(std::size_t peer) {
    if (!model_.peers[peer].is_running || !broken_.empty()) return {};
    Observation seen = driver_->Observe(peer, model_.Places());
    broken_ = model_.CheckAlways(peer, seen);
    return seen;
  }

  void Check() {
    std::string unsettled;
    for (const int seconds : kSettlingSeconds) {
      driver_->Run(std::chrono::seconds(seconds));
      Observations seen;
      for (std::size_t peer = 0; peer < kPeers; ++peer) seen[peer] = Observe(peer);
      if (!broken_.empty()) return;
      unsettled = model_.CheckSettled(seen);
      if (unsettled.empty()) return;
    }
    broken_ = unsettled;
  }

  Model model_;
  std::unique_ptr<Driver> driver_;
  std::array<std::vector<Transaction>, kNetworks> pending_;
  std::array<std::vector<Transaction>, kNetworks> sent_;
  std::array<std::uint64_t, kNetworks> members_{};
  std::array<std::optional<Folder>, kPeers> backups_;
  std::array<bool, kPeers> has_strayed_{};
  std::vector<Extent> snapshots_;
  std::optional<Step> kill_;
  std::string broken_;
};

// ---- Random sequences

struct Verb {
  const char* name;
  std::size_t weight;
  std::uint64_t numbers = 1;     // 0 stands for the actions of a transaction.
  const char* sequel = nullptr;  // The same peer takes this step a little later.
};

// "stray" joins another network, and "join" the right one.
constexpr Verb kVerbs[] = {{"write", 20, 0},
                           {"invalid", 2, 0},
                           {"endorse", 3, 0},
                           {"abandon", 2, 0, "hour"},
                           {"lose", 2, 0},
                           {"duplicate", 3, 4},
                           {"blocks", 3, 3},
                           {"members", 4, 4},
                           {"cut", 2, 1, "heal"},
                           {"stop", 2, 1, "start"},
                           {"kill", 3, 6},
                           {"power", 2, 6},
                           {"snapshot", 4, 1, "join-snapshot"},
                           {"join", 2},
                           {"join-snapshot", 3, 2},
                           {"stray", 2, 2, "join"},
                           {"unjoin", 3, 3},
                           {"rollback", 1, 4},
                           {"reset", 1},
                           {"rebuild", 1},
                           {"backup", 1, 1, "restore"},
                           {"backup", 1, 1, "restore-over"},
                           {"take-over", 1},
                           {"check", 3},
                           {"hour", 1},
                           {"stop", 2, 1, "join-snapshot"}};

std::string RandomActions(base::Random& random) {
  constexpr std::string_view kActions = "++++++-!~";
  std::set<char> keys;
  for (std::uint64_t left = 1 + random.Below(4); left > 0; --left) keys.insert(kKeys[random.Below(kKeys.size())]);
  std::string actions;
  for (const char key : keys) actions += {kActions[random.Below(kActions.size())], key};
  return actions;
}

std::string Setting(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no test thread changes the environment.
  return value == nullptr ? "" : value;
}

// Each sequence leaves some verbs out, so that the others meet more often.
Steps RandomSteps(std::uint64_t seed) {
  base::Random random(seed);
  const std::string without = " " + Setting("GRAPEVINE_WITHOUT") + " ";
  const auto is_allowed = [&](const std::string& verb) { return !without.contains(" " + verb + " "); };
  std::vector<const Verb*> verbs;
  for (const Verb& verb : kVerbs) {
    if (&verb == kVerbs || (random.Chance(2, 3) && is_allowed(verb.name)))
      verbs.insert(verbs.end(), verb.weight, &verb);
  }
  Steps steps(kStepsOfSequence);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (!steps[i].verb.empty()) continue;
    const Verb& verb = *verbs[random.Below(verbs.size())];
    Step& step = steps[i] = {verb.name, random.Below(kPeers)};
    if (verb.numbers == 0) step.actions = RandomActions(random);
    if (verb.numbers > 1) step.number = random.Below(verb.numbers);
    if (step.verb == "stray") step = {"join", step.peer, step.number + 1};
    if (verb.sequel == nullptr || !is_allowed(verb.sequel)) continue;
    std::size_t later = i + 1 + random.Below(7);
    while (later < steps.size() && !steps[later].verb.empty()) ++later;
    if (later >= steps.size()) continue;
    steps[later] = {verb.sequel, step.peer};
    // A recent snapshot leaves a gap after the blocks of a stopped peer, and none after those of a running one.
    if (steps[later].verb == "join-snapshot" && steps[later - 1].verb.empty() && is_allowed("snapshot") &&
        random.Chance(2, 3)) {
      steps[later - 1] = {"snapshot", random.Below(kPeers)};
    }
  }
  return steps;
}

std::string KindOf(const std::string& broken) { return broken.substr(0, broken.find(':')); }

// Removes steps and actions for as long as the same promise breaks in the same way.
void Shrink(const MakeDriver& make, Steps& steps, std::string& broken) {
  const auto attempt = [&](Steps fewer) {
    std::string outcome = Player(make).Play(fewer);
    if (KindOf(outcome) != KindOf(broken)) return false;
    steps = std::move(fewer);
    broken = std::move(outcome);
    return true;
  };
  for (const std::ptrdiff_t count : {8, 4, 2, 1, 1}) {
    for (std::ptrdiff_t end = std::ssize(steps); end >= count; end = std::min(end - count, std::ssize(steps))) {
      Steps fewer = steps;
      fewer.erase(fewer.begin() + end - count, fewer.begin() + end);
      attempt(std::move(fewer));
    }
  }
  for (std::size_t i = 0; i < steps.size(); ++i) {
    for (std::size_t at = 0; i < steps.size() && steps[i].actions.size() > std::max<std::size_t>(at, 2);) {
      Steps fewer = steps;
      fewer[i].actions.erase(at, 2);
      if (!attempt(std::move(fewer))) at += 2;
    }
  }
}

}  // namespace

std::string Play(const MakeDriver& make, const std::string& sequence) {
  Steps steps = ParseSteps(sequence);
  return Player(make).Play(steps);
}

void PlaySeeds(const MakeDriver& make, const std::vector<std::uint64_t>& seeds) {
  std::istringstream given(Setting("GRAPEVINE_SEQUENCE"));
  for (std::string line; std::getline(given, line);) {
    if (const auto broken = Play(make, line); !broken.empty()) ADD_FAILURE() << broken << "\n  \"" << line << "\",";
  }
  if (!given.str().empty()) return;
  std::set<std::string> kinds;  // Shrinking is slow, so only the first failure of each kind gets it.
  for (const std::uint64_t seed : seeds) {
    SCOPED_TRACE(seed);
    Steps steps = RandomSteps(seed);
    std::string broken = Player(make).Play(steps);
    if (broken.empty()) continue;
    const bool is_new = kinds.insert(KindOf(broken)).second;
    if (is_new) Shrink(make, steps, broken);
    ADD_FAILURE() << "seed " << seed << ", " << broken << (is_new ? "\n  \"" + PrintSteps(steps) + "\"," : "");
  }
}

}  // namespace grapevine::custody
