// What a running peer needs if its keys are in a token: workers that may wait for the token, and a watch on its health.
// Internal to the library.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/log.h"
#include "config/configuration.h"
#include "crypto/keys.h"
#include "os/worker_pool.h"

namespace grapevine::runtime {

// The object belongs to the executor. Endorsements and TLS handshakes have workers of their own, so that a slow token
// delays neither the disk nor verification, and a crowd of either kind does not hold up the other or gossip.
class TokenWork {
 public:
  TokenWork(base::Executor& executor, base::Logger log);

  base::Workers& endorsements() { return endorsements_; }
  base::Workers& handshakes() { return handshakes_; }

  // Reads the certificates that `configuration` names on a worker, and looks for their keys in the token. `found` runs
  // once, as an event of its own, and the keys count as in use while its argument exists.
  void FindKeys(const config::Configuration& configuration,
                std::move_only_function<void(std::vector<crypto::PrivateKey>)> found);

  // Replaces the keys whose failures and recoveries are logged. Keys in files are passed over.
  void Watch(const crypto::PrivateKey& identity, std::vector<crypto::PrivateKey> others);
  // Says why one of these keys cannot sign at present; the text is empty if all can.
  std::string trouble() const;

 private:
  void LogChanges();

  base::Executor& executor_;
  const base::Logger log_;
  WorkerPool endorsements_;
  WorkerPool handshakes_;
  std::vector<crypto::PrivateKey> keys_;
  std::string logged_;
  base::Handle next_look_;
};

}  // namespace grapevine::runtime
