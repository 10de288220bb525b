// Lets administrators ask for snapshots: /protos.Snapshot/..., which `peer snapshot` calls.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "msp/msp.h"
#include "services/queries/snapshot_requests.h"

namespace grapevine::services {

// Serves the methods from construction to destruction. One executor.
class SnapshotService {
 public:
  // Returns null if the peer makes no snapshots of the channel.
  using FindRequests = std::function<SnapshotRequests*(const std::string& channel)>;

  // `own` is the MSP of the peer's organisation, whose administrators may ask. `server` must outlive the service.
  SnapshotService(const base::Environment& environment, base::Server& server, msp::MspPtr own,
                  FindRequests find_requests);
  SnapshotService(const SnapshotService&) = delete;
  SnapshotService& operator=(const SnapshotService&) = delete;

 private:
  struct Request;
  using CallPtr = std::shared_ptr<base::UnaryCall>;
  using Handler = void (*)(const CallPtr& call, SnapshotRequests& requests, std::uint64_t block);

  void Check(const CallPtr& call, Handler handler);

  const base::Environment environment_;
  const msp::MspPtr own_;
  const FindRequests find_requests_;
  std::map<std::uint64_t, base::Handle> checks_;
  std::uint64_t next_check_ = 0;
  std::vector<base::Handle> methods_;
};

}  // namespace grapevine::services
