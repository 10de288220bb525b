// The chaincodes of a peer: one stream for each package that runs, launched when it is needed.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/environment.h"
#include "chaincode/chaincode_metrics.h"
#include "chaincode/chaincode_stream.h"
#include "chaincode/launcher.h"

namespace grapevine::chaincode {

struct ChaincodeConfig {
  StreamConfig stream;
  base::Duration execute_timeout = std::chrono::seconds(30);   // per invocation, without the launch
  base::Duration startup_timeout = std::chrono::seconds(300);  // until a launched chaincode has registered
  // Chaincodes that no invocation waits for are launched one after another. A slow launch delays the next one this
  // long.
  base::Duration launch_turn = std::chrono::seconds(5);
  // A service that is away is dialled again after pauses that double from the first to the longest.
  base::Duration first_redial = std::chrono::seconds(1);
  base::Duration longest_redial = std::chrono::seconds(30);
};

// One executor.
class Chaincodes {
 public:
  // `launcher` must outlive it.
  Chaincodes(const base::Environment& environment, Launcher& launcher, ChaincodeConfig config = {});
  ~Chaincodes();
  Chaincodes(const Chaincodes&) = delete;
  Chaincodes& operator=(const Chaincodes&) = delete;

  // Invokes an installed package, and launches it before if it does not run. `ended` runs once, as an event of its own;
  // an error names the package, or says what became of its stream. kCancelled: the monitor has had the process
  // replaced, because it was stuck in another transaction. Destroying the handle forgets the invocation.
  base::Handle Execute(const std::string& package_id, Invocation invocation, ServeRequest answer, Ended ended);
  // Does the same, and decodes each request.
  base::Handle Invoke(const std::string& package_id, Invocation invocation, AnswerRequest answer, Ended ended);

  // Only these packages are invoked from now on. The ones that do not run are launched one after another, and at once
  // if they are invoked. The streams of other packages end once nobody uses them.
  void Keep(std::set<std::string> package_ids);
  // No stream is ended for being unused while the handle lives: the caller is about to name the packages anew.
  base::Handle Retain();
  // Ends the package's stream, and its process if it has one, and launches it again at once. Invocations that wait for
  // a launch go on waiting. Precondition: it is not busy.
  void Relaunch(const std::string& package_id);
  // Returns whether the package executes an invocation.
  bool IsBusy(const std::string& package_id) const;
  bool IsRunning(const std::string& package_id) const;
  // Returns why the last launch failed, or what became of the stream since; empty if the chaincode runs or was never
  // launched.
  std::string FailureOf(const std::string& package_id) const;

 private:
  // Waits for its chaincode, then runs.
  struct Call {
    Invocation invocation;
    ServeRequest answer;
    Ended ended;
    base::Handle running;
  };
  struct Package {
    std::unique_ptr<ChaincodeStream> stream;  // null: it is being launched
    base::Handle launch;
    base::Handle timer;  // until it is ready
    base::SteadyTime since;
    bool was_ready = false;
    bool is_redial = false;  // no invocation has asked for this launch, and an earlier one has failed or ended
    std::deque<std::weak_ptr<Call>> waiting;
  };

  struct Redial {
    base::Duration pause{};
    base::Handle timer;
  };

  void Launch(const std::string& id);
  void LaunchNext();
  void RedialLater(const std::string& id);
  void EndUnused();
  void Launched(const std::string& id, base::Result<std::unique_ptr<base::Stream>> stream);
  void Ready(const std::string& id);
  void Failed(const std::string& id, const std::string& reason);
  void Over(const std::string& id, const std::string& reason);
  void Stuck(const std::string& id, const std::string& transaction_id);
  void Start(const std::string& id, const std::shared_ptr<Call>& call);
  void EndIfUnused(const std::string& id);
  void EndIfUnusedSoon(const std::string& id);

  base::Environment environment_;
  Launcher& launcher_;
  const ChaincodeConfig config_;
  ChaincodeMetrics metrics_;
  std::map<std::string, Package> packages_;      // by id
  std::map<std::string, std::string> failures_;  // by id
  std::optional<std::set<std::string>> kept_;    // nothing: all
  std::set<std::string> queued_;                 // kept packages that wait for their launch
  base::Handle turn_;                            // until the next of them is launched
  std::map<std::string, Redial> redials_;        // by id
  std::size_t retainers_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
