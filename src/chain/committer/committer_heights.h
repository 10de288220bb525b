// The heights of a Committer, and every change of them. Internal to the library.
#pragma once

#include <cstdint>

namespace grapevine::committer {

// Each change checks this order:
//
//   shown <= validated <= reach      Applications see only what is validated.
//   shown <= limit                   A restart returns to the limit, and must take no shown block back.
//   owed <= max(former, validated)   Only blocks that were validated at some time are owed to applications.
//
// It is a plain value for one executor.
class CommitterHeights {
 public:
  static constexpr std::uint64_t kUnlimited = UINT64_MAX;

  // An earlier process or a Fabric peer may have validated and shown all `stored` blocks.
  explicit CommitterHeights(std::uint64_t stored) : former_(stored), owed_(stored) {}

  // Applications read the state of this height.
  std::uint64_t shown() const { return shown_; }
  // The results of the blocks below this height are durable.
  std::uint64_t validated() const { return validated_; }
  // The blocks below this height are validated or being validated.
  std::uint64_t reach() const { return reach_; }
  // Validation pauses at this height.
  std::uint64_t hold() const { return hold_; }
  // Validation may have been this far before a restart or rebuild.
  std::uint64_t former() const { return former_; }
  // Applications must not see a lower height, because they may have seen this one, or it revokes their access.
  std::uint64_t owed() const { return owed_; }
  // The disk may say that no greater height was shown.
  std::uint64_t limit() const { return limit_; }
  // The disk should have this limit.
  std::uint64_t wanted_limit() const { return wanted_limit_; }

  // The state was opened at `height`, and the disk has this limit.
  void Open(std::uint64_t height, std::uint64_t limit);
  // The state was closed, and the blocks that were being validated are dropped.
  void Close();
  // The state is rebuilt from its first block. Applications may have seen the height `seen`.
  void Rebuild(std::uint64_t seen);

  void HoldAt(std::uint64_t height) { hold_ = height; }
  void BeginValidation(std::uint64_t end);
  void EndValidation(std::uint64_t height);
  void Owe(std::uint64_t height);
  void Show(std::uint64_t height);

  // The blocks below `whole` wait no longer. A limit stays until they pass it, and only a long wait gets a new one.
  void PlanLimit(std::uint64_t whole, bool is_long_wait);
  // A limit applies from before it is written until its successor is durable.
  void BeginLimitWrite();
  void EndLimitWrite(std::uint64_t limit);

 private:
  void CheckOrder() const;

  std::uint64_t shown_ = 0;
  std::uint64_t validated_ = 0;
  std::uint64_t reach_ = 0;
  std::uint64_t hold_ = kUnlimited;
  std::uint64_t former_;
  std::uint64_t owed_;
  std::uint64_t limit_ = kUnlimited;
  std::uint64_t wanted_limit_ = kUnlimited;
};

}  // namespace grapevine::committer
