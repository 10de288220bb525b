// The lanes of jobs for workers, real and simulated alike: which job begins next, and how many run at a time.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/ring_queue.h"
#include "base/workers.h"

namespace grapevine::base {

// Every kind of work belongs to a lane: own signatures; verification of messages and identities; blocks; validating
// them; disk; names; TLS handshakes; queries; erasure. A lane in which nothing runs may always begin a job, whatever
// the others do: no hanging disk, silent name server or long queue delays another lane. Beyond that the first three,
// which need processors, share `cores` jobs. Validating takes no room from them: its threads give way to the others,
// unless many blocks wait (WorkKind). It has one job more than `cores`, since one of them writes what came out and
// waits for the disk. Handshakes have `cores` jobs of their own, on threads that give way too. Within a lane jobs begin
// in the order of Add; of several lanes that may go on it is the turn of the job that was added first. Owns the jobs
// that wait. Not synchronised.
class WorkQueue {
 public:
  struct Job {
    WorkKind kind = WorkKind::kSign;
    Task run;
  };

  // Jobs that use the disk at a time: each channel writes one, and readers should not wait for them.
  static constexpr std::size_t kMaxDiskJobs = 8;
  // Names looked up at a time. Beyond it the ones that can be found wait for those that a silent name server withholds.
  static constexpr std::size_t kMaxLookUps = 64;

  // Returns the number of queries that run at a time. They compute, and also wait for the disk.
  static constexpr std::size_t MaxQueryJobs(std::size_t cores) { return std::max(kMaxDiskJobs, 2 * cores); }

  // `cores` > 0.
  explicit WorkQueue(std::size_t cores) : cores_(cores) {}
  void SetCores(std::size_t cores) { cores_ = cores; }

  // `id` must be greater than all before.
  void Add(std::uint64_t id, Job job);
  // Takes back a job that has not begun. Nothing if it has.
  std::optional<Job> Cancel(std::uint64_t id);

  struct Begun {
    std::uint64_t id = 0;
    Job job;
  };
  // The next job that may run now, which counts as running until End. Nothing if there is none.
  std::optional<Begun> Begin();
  void End(WorkKind kind);

 private:
  struct Waiting {
    std::uint64_t id = 0;
    std::optional<Job> job;  // nothing: cancelled
  };
  struct Lane {
    // Returns the position of the first job with this id or a greater one.
    std::size_t PlaceOf(std::uint64_t id) const;

    RingQueue<Waiting, 64> waiting;  // in order of id; the first one is not cancelled
    std::size_t running = 0;
  };
  enum LaneIndex : std::uint8_t {
    kSigning,
    kVerifying,
    kBlocks,
    kValidating,
    kDisk,
    kNames,
    kHandshakes,
    kQueries,
    kErasure,
    kLanes
  };

  static LaneIndex LaneOf(WorkKind kind);
  bool HasRoom(LaneIndex index) const;

  std::size_t cores_;
  std::array<Lane, kLanes> lanes_;
};

}  // namespace grapevine::base
