// Real programs as processes of the operating system.
#pragma once

#include <list>
#include <memory>

#include "base/io_loop.h"
#include "base/processes.h"

namespace grapevine::runtime {

// Belongs to the loop's executor, whose thread must last as long as this process: programs are asked to end when it
// does. Each program leads a process group of its own. A program that is asked to end gets five seconds.
class PosixProcesses final : public base::Processes {
 public:
  // `loop` must outlive it.
  explicit PosixProcesses(base::IoLoop& loop);
  // Blocks until all have ended.
  ~PosixProcesses() override;
  PosixProcesses(const PosixProcesses&) = delete;
  PosixProcesses& operator=(const PosixProcesses&) = delete;

  base::Handle Start(base::Program program, Said said, Ended ended) override;

 private:
  class Process;

  void End(Process* process);
  void KillAfter(base::Duration pause, Process* process);

  base::IoLoop& loop_;
  std::list<std::unique_ptr<Process>> processes_;  // until they are gone with all that they have started
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
