// A hostile member of an organisation: it joins as any peer, and then lies and floods.
#pragma once

#include <cstdint>
#include <string>

#include "scenario/stage.h"
#include "simulation/adversary.h"

namespace grapevine::scenario {

// Acts from construction to destruction. Twice a second it sends everybody a forged block in each channel, claims
// blocks that nobody has, sends again what it has heard, and asks for whatever may be asked. It answers nothing. The
// stage must outlive it.
class HostilePeer {
 public:
  HostilePeer(Stage& stage, const std::string& organization, const std::string& name);
  ~HostilePeer() { adversary_.Disappear(); }
  HostilePeer(const HostilePeer&) = delete;
  HostilePeer& operator=(const HostilePeer&) = delete;

 private:
  static constexpr base::Duration kPause = 500ms;

  void Act();
  void Attack(const std::string& channel);
  void SendAll(const wire::Envelope& message);
  std::uint64_t Clock();

  Stage& stage_;
  simulation::Adversary adversary_;
  std::string organization_;
  std::uint64_t started_;
  std::uint64_t sequence_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::scenario
