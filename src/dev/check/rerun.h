// Executes one part of a transaction in a new process of its chaincode, which connects to a port of its own.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/processes.h"
#include "dev/check/other_clock.h"
#include "dev/check/replay.h"
#include "dev/dev_world.h"
#include "rpc/server.h"

namespace grapevine::app::check {

inline constexpr base::Duration kRerunStartTimeout = std::chrono::minutes(5);
inline constexpr base::Duration kRerunTimeout = std::chrono::minutes(2);

// A chaincode that the network has built.
struct BuiltChaincode {
  std::string package_id;
  std::string source;
  std::string output;
};

// One executor, the waiter's loop. Destroying it ends the process.
class Rerun {
 public:
  struct Task {
    const Part& part;  // it must outlive the rerun
    BuiltChaincode chaincode;
    std::string msp_id;  // of the peer that executed it first
    base::WallTime time;
    Clock clock;
  };
  // An error means that nothing is known about the chaincode, and says why. A process that crashes in the transaction
  // is no error: its replay has failed.
  using Done = std::move_only_function<void(base::Result<Replay>)>;

  // `done` runs once, as an event of its own, and may destroy this object. `processes` must outlive it.
  Rerun(const DevWorld& world, base::Processes& processes, const Task& task, Done done);
  Rerun(const Rerun&) = delete;
  Rerun& operator=(const Rerun&) = delete;

  // Returns why the date was not shifted, or nothing.
  const std::string& same_date_reason() const { return same_date_reason_; }

 private:
  void Accept(std::unique_ptr<base::Stream> stream);
  void Invoke();
  void Hear(std::string_view line);
  void Exited(const std::string& how);
  void Finish(base::Result<void> outcome);

  base::Metrics metrics_;
  base::Random random_{0};
  const base::Environment environment_;
  const Part& part_;
  Replay replay_;
  Done done_;
  bool is_invoked_ = false;
  bool is_finished_ = false;
  std::string same_date_reason_;
  std::string error_line_;  // the last line of the process that names an error
  std::unique_ptr<rpc::GrpcServer> server_;
  base::Handle serving_;
  std::unique_ptr<chaincode::ChaincodeStream> stream_;
  base::Handle invocation_;
  base::Handle process_;
  base::Handle timer_;
};

}  // namespace grapevine::app::check
