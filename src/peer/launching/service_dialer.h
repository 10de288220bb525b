// Connects to chaincodes that run as services (chaincode/connection.h).
#pragma once

#include <memory>
#include <utility>

#include "base/io_loop.h"
#include "base/metrics.h"
#include "base/workers.h"
#include "chaincode/connection.h"
#include "chaincode/launcher.h"
#include "rpc/client.h"

namespace grapevine::runtime {

// One executor, the loop's.
class ServiceDialer {
 public:
  // Borrows all; they must outlive it and the streams.
  ServiceDialer(base::IoLoop& loop, base::Workers& workers, rpc::ProxyRules proxies, base::Metrics* metrics = nullptr,
                std::shared_ptr<const rpc::IoThreads> io_threads = nullptr)
      : loop_(loop),
        workers_(workers),
        proxies_(std::move(proxies)),
        metrics_(metrics),
        io_threads_(std::move(io_threads)) {}

  // Connects, with the contract of Launcher::Launch. Errors name the address, and say why nobody is there.
  base::Handle Dial(const chaincode::Connection& connection, chaincode::Launcher::Launched launched);

 private:
  base::IoLoop& loop_;
  base::Workers& workers_;
  const rpc::ProxyRules proxies_;
  base::Metrics* metrics_;
  std::shared_ptr<const rpc::IoThreads> io_threads_;
};

}  // namespace grapevine::runtime
