// Runs a scenario's applications, notes the injected faults beside what the clients see, and has the histories checked.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "scenario/bank_client.h"
#include "scenario/history_check.h"
#include "scenario/meter.h"

namespace grapevine::scenario {

// It does nothing in a scenario without applications.
class CallMeter final : public Meter {
 public:
  using OnFailure = std::function<void(const ClientCall& call)>;

  // `on_failure` hears of each failed call that was not meant to be refused.
  CallMeter(Stage& stage, OnFailure on_failure);

  bool AllAreReady() const;
  void Happened(const Event& event);
  // Returns whether the last call has ended, and its block has had time to spread.
  bool is_over() const;
  // Checks the histories. Call it once, before AddTo.
  const std::vector<BrokenGuarantee>& Check();

  void Begin() override;
  void Look() override;
  void LookClosely() override;
  void Ordered(const std::string& channel, std::uint64_t number, std::size_t bytes) override;
  void Authenticated(MachineIndex initiator, MachineIndex responder) override;
  void AddTo(Figures& figures) const override;

 private:
  base::Duration Now() const { return stage_.Now() - begun_; }
  void AddChannel(const std::string& channel, const Stage::ChainState& state);
  void HappenedInChannel(const Event& event, const std::string& channel);

  Stage& network_;
  OnFailure on_failure_;
  base::SteadyTime begun_{};
  base::Duration calls_until_{};
  base::Duration last_busy_{};
  std::map<std::string, ClientHistory> histories_;  // by channel
  std::map<std::string, std::uint64_t> counted_;    // the number of calls that Look has seen, by channel
  std::int64_t calls_ = 0;
  std::int64_t failed_ = 0;
  std::vector<BrokenGuarantee> broken_;
  std::vector<BrokenGuarantee> limited_;  // These calls have met a known limit.
  std::vector<std::unique_ptr<BankClient>> clients_;
};

}  // namespace grapevine::scenario
