// Serves gRPC's health checking protocol, /grpc.health.v1.Health/Check and Watch.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/handle.h"
#include "base/transport.h"

namespace grapevine::node {

// The whole server, whose name is empty, and its services for applications all have the same status. The protocol has
// no field for a reason, so Check gives it as the message of its status OK. One executor.
class HealthService {
 public:
  // `server` must outlive it. `find_reason` returns why the peer does not serve, or nothing if it does; any client may
  // read that text.
  HealthService(base::Server& server, std::function<std::string()> find_reason);
  ~HealthService();
  HealthService(const HealthService&) = delete;
  HealthService& operator=(const HealthService&) = delete;

  // Tells the clients of Watch if the status has changed.
  void SetServing(bool is_serving);

 private:
  class Watcher;

  void Check(base::UnaryCall& call) const;

  std::function<std::string()> find_reason_;
  bool is_serving_ = false;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Watcher>> watchers_;  // The server's limits on streams bound them.
  base::Handle check_;
  base::Handle watch_;
};

}  // namespace grapevine::node
