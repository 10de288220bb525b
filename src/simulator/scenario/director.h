// Lets happen on a stage what its scenario says: blocks, and events with their ends.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "scenario/hostile_peer.h"
#include "scenario/stage.h"

namespace grapevine::scenario {

class Director {
 public:
  // Told of each event as it happens, with the machines that were chosen, and how long it lasts.
  using OnEvent = std::function<void(const Event& event)>;

  // `stage` must outlive it. `happened` is called after each block, event and end of an event.
  Director(Stage& stage, std::uint64_t seed, OnEvent on_event, std::function<void()> happened);
  Director(const Director&) = delete;
  Director& operator=(const Director&) = delete;

  // The scenario's times count from now.
  void Begin();
  // Nothing more will happen.
  bool is_over() const { return outstanding_ == 0; }

 private:
  void After(base::Duration delay, base::Task task);
  void Order(std::size_t blocks_left);
  void Perform(Event event);
  void PerformOn(const Event& event, const std::vector<MachineIndex>& machines);
  // What takes the event back; empty: nothing does.
  base::Task Strike(const Event& event, const std::vector<MachineIndex>& machines);
  // Has no block yet of one of its channels.
  bool IsJoining(MachineIndex index) const;
  base::Task Hamper(const Event& event, MachineIndex machine);
  base::Task HamperServing(const Event& event, MachineIndex machine);
  base::Task HamperDisk(Action action, MachineIndex index);
  void Reset(const std::vector<MachineIndex>& machines);
  void Forget(const std::vector<MachineIndex>& machines, const Group& from);
  base::Task AddHostilePeers(const Event& event);

  Stage& stage_;
  base::Random random_;  // separate, so that chosen machines do not depend on what the nodes do
  OnEvent on_event_;
  std::function<void()> happened_;
  base::SteadyTime begun_{};
  std::size_t outstanding_ = 0;
  std::size_t hostile_peers_ = 0;
  std::vector<std::shared_ptr<std::vector<std::unique_ptr<HostilePeer>>>> hostile_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::scenario
