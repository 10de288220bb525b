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
  // an error names the package, or says what became of its stream. Destroying the handle forgets the invocation.
  base::Handle Invoke(const std::string& package_id, Invocation invocation, AnswerRequest answer, Ended ended);

  // Only these packages are invoked from now on. Those that do not run are launched beforehand; the streams of others
  // end once nobody uses them.
  void Keep(std::set<std::string> package_ids);
  bool IsRunning(const std::string& package_id) const;
  // Returns why the last launch failed, or what became of the stream since; empty if the chaincode runs or was never
  // launched.
  std::string FailureOf(const std::string& package_id) const;

 private:
  // Waits for its chaincode, then runs.
  struct Call {
    Invocation invocation;
    AnswerRequest answer;
    Ended ended;
    base::Handle running;
  };
  struct Package {
    std::unique_ptr<ChaincodeStream> stream;  // null: it is being launched
    base::Handle launch;
    base::Handle timer;  // until it is ready
    base::SteadyTime since;
    bool was_ready = false;
    std::deque<std::weak_ptr<Call>> waiting;
  };

  void Launch(const std::string& id);
  void Launched(const std::string& id, base::Result<std::unique_ptr<base::Stream>> stream);
  void Ready(const std::string& id);
  void Failed(const std::string& id, const std::string& reason);
  void Over(const std::string& id, const std::string& reason);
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
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
