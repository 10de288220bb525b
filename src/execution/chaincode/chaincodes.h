// Runs a peer's chaincodes. It keeps one stream to each running chaincode package, and launches a package when it is
// needed. A service, here, is a chaincode that runs by itself and that the peer dials (chaincode as a service).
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
#include "chaincode/config.h"
#include "chaincode/launcher.h"

namespace grapevine::chaincode {

struct ChaincodeSettings {
  ChaincodeConfig keys{};
  StreamConfig stream{};
  // Chaincodes that no invocation waits for are launched one after another. A slow launch delays the next one by at
  // most this long.
  base::Duration launch_turn = std::chrono::seconds(5);
  // An unreachable service is dialled again after pauses that double from the first value to the second.
  base::Duration first_redial = std::chrono::seconds(1);
  base::Duration longest_redial = std::chrono::seconds(30);
};

// The owner calls Keep with the packages that the channels' chaincode definitions use, and again when these change. The
// endorser calls Execute. After a failed launch, the next invocation tries again, and FailureOf has the reason. Use it
// on one executor. Destroying it closes all streams.
class Chaincodes {
 public:
  // `launcher` must outlive it.
  Chaincodes(const base::Environment& environment, Launcher& launcher, ChaincodeSettings config = {});
  ~Chaincodes();
  Chaincodes(const Chaincodes&) = delete;
  Chaincodes& operator=(const Chaincodes&) = delete;

  // Invokes an installed package, launching it first if it is not running. `answer` serves the chaincode's requests,
  // such as GetState. `ended` runs once, in a later event. An error names the package, or says what happened to its
  // stream. kCancelled means that the process was replaced at the monitor's request, because it was stuck in another
  // transaction. Destroying the handle abandons the invocation.
  base::Handle Execute(const std::string& package_id, Invocation invocation, ServeRequest answer, Ended ended);

  // Sets the packages that will be invoked from now on. Those that were not in the previous set and are not running are
  // launched one after another, or at once if they are invoked. The streams of other packages are closed when idle.
  void Keep(std::set<std::string> package_ids);
  // Keeps unused streams open while the handle exists, for a caller that is about to call Keep again.
  base::Handle Retain();
  // Closes the package's stream, ends its process if it has one, and launches it again at once. Invocations that wait
  // for a launch keep waiting. Precondition: IsBusy is false.
  void Relaunch(const std::string& package_id);
  // Returns whether the package is executing an invocation.
  bool IsBusy(const std::string& package_id) const;
  bool IsRunning(const std::string& package_id) const;
  // Returns why the last launch failed, or why the stream has ended since. It is empty if the chaincode is running or
  // was never launched.
  std::string FailureOf(const std::string& package_id) const;

 private:
  // One invocation, which first waits for its chaincode to be ready and then runs.
  struct Call {
    Invocation invocation;
    ServeRequest answer;
    Ended ended;
    base::Handle running;
  };
  struct Package {
    std::unique_ptr<ChaincodeStream> stream;  // null until the launcher has provided it
    base::Handle launch;
    base::Handle timer;  // the startup timeout
    base::SteadyTime since;
    bool was_ready = false;
    bool is_redial = false;  // No invocation asked for this launch; it retries a service that failed or ended.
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
  const ChaincodeSettings config_;
  ChaincodeMetrics metrics_;
  std::map<std::string, Package> packages_;      // by id
  std::map<std::string, std::string> failures_;  // by id
  std::optional<std::set<std::string>> kept_;    // empty until Keep is called: all are kept
  std::set<std::string> queued_;                 // kept packages that wait for their launch
  base::Handle turn_;                            // fires when the next of them may be launched
  std::map<std::string, Redial> redials_;        // by id
  std::size_t retainers_ = 0;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
