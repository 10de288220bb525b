// Executes one part of a transaction in a new process of its chaincode, which connects to a port of its own.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/processes.h"
#include "dev/check/package_check.h"
#include "dev/check/trial.h"
#include "dev/dev_world.h"
#include "rpc/server.h"

namespace grapevine::tools::check {

inline constexpr base::Duration kRerunStartTimeout = std::chrono::minutes(5);
inline constexpr base::Duration kRerunTimeout = std::chrono::minutes(2);
// The executions after the first one have this time together. Those that have not ended by then are left out.
inline constexpr base::Duration kRepetitionsTimeout = std::chrono::seconds(30);

// One executor, the waiter's loop. Destroying it ends the process.
class Rerun {
 public:
  struct Task {
    const Part& part;  // It must outlive the rerun, as must the parts of the trial.
    BuiltChaincode chaincode;
    std::string msp_id;  // of the peer that executed it first
    base::WallTime time;
    std::string empty_folder;  // The rerun makes and removes it.
    Trial trial;
  };

  // `done` runs once, as an event of its own, and may destroy this object. `processes` must outlive it.
  Rerun(const DevWorld& world, base::Processes& processes, Task task, TrialDone done);
  ~Rerun();
  Rerun(const Rerun&) = delete;
  Rerun& operator=(const Rerun&) = delete;

 private:
  struct Running {
    std::optional<Replay> replay;
    base::Handle invocation;
  };

  base::Result<void> Start(const DevWorld& world, base::Processes& processes);
  std::string uses_file() const { return task_.empty_folder + "/uses"; }
  void Accept(std::unique_ptr<base::Stream> stream);
  void BeginStep();
  void Invoke(const Part& part, Running& running);
  void EndStep();
  void Hear(std::string_view line);
  void Exited(const std::string& how);
  void Finish(base::Result<void> outcome);

  base::Metrics metrics_;
  base::Random random_{0};
  const base::Environment environment_;
  const Task task_;
  TrialDone done_;
  TrialResult result_;
  std::size_t next_step_ = 0;
  std::size_t start_bytes_ = 0;          // of the list of uses, when the process had connected
  std::optional<std::string> own_uses_;  // that list before the first call of another transaction
  std::size_t unfinished_ = 0;           // executions of the current step
  bool is_finished_ = false;
  std::string error_line_;  // the last line of the process that names an error
  std::unique_ptr<rpc::GrpcServer> server_;
  base::Handle serving_;
  std::unique_ptr<chaincode::ChaincodeStream> stream_;
  Running own_;
  Running other_;
  base::Handle process_;
  base::Handle timer_;
};

}  // namespace grapevine::tools::check
