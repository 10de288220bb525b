// Checks each gossip message between two of the scenario's peers against who may receive what. It knows the rules from
// the scenario, and asks no peer.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "scenario/inspection_meter.h"
#include "wire/message.h"

namespace grapevine::scenario {

// The simulator's own wrong requests have this nonce. They are not checked, but their answers are.
inline constexpr std::uint64_t kWrongRequestNonce = 0x6368'6563'6b00;

class WireCheck final : public StageObserver {
 public:
  // Both arguments must outlive it.
  WireCheck(const Stage& stage, InspectionMeter& meter);

  void Sent(MachineIndex from, MachineIndex to, const base::Bytes& message) override;
  bool WasPushed(const std::string& channel, std::uint64_t number, MachineIndex to) const {
    return pushed_.contains({number, to, channel});
  }

 private:
  // Has the organisations of a message's sender and receiver.
  struct Route {
    const std::string& from;
    const std::string& to;
  };

  // These return the rule that is broken, or null.
  const char* Check(const wire::Envelope& envelope, const wire::Message& message, const Route& route) const;
  const char* CheckDisclosure(const wire::Envelope& envelope, const wire::Message& message, const Route& route) const;
  const char* CheckChannel(const Stage::ChainState& state, const wire::Message& message, const Route& route) const;

  const Stage& stage_;
  InspectionMeter& meter_;
  std::map<std::string, std::string, std::less<>> channels_by_mac_;
  std::set<std::tuple<std::uint64_t, MachineIndex, std::string>> pushed_;
};

}  // namespace grapevine::scenario
