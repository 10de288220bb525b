// Lets administrators ask for snapshots: /protos.Snapshot/..., which `peer snapshot` calls.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "msp/msp.h"
#include "services/queries/snapshot_requests.h"

namespace grapevine::services {

// Serves the methods from construction to destruction. One executor.
class SnapshotService {
 public:
  // `own`: of the peer's organisation, whose administrators may ask. The others are borrowed and must outlive it.
  SnapshotService(const base::Environment& environment, base::Server& server, msp::MspPtr own,
                  SnapshotRequests& requests);
  SnapshotService(const SnapshotService&) = delete;
  SnapshotService& operator=(const SnapshotService&) = delete;

 private:
  struct Request;
  using CallPtr = std::shared_ptr<base::UnaryCall>;
  using Handler = void (SnapshotService::*)(const CallPtr& call, const Request& request);

  void Check(const CallPtr& call, Handler handler);
  void Generate(const CallPtr& call, const Request& request);
  void Cancel(const CallPtr& call, const Request& request);
  void QueryPendings(const CallPtr& call, const Request& request);

  const base::Environment environment_;
  const msp::MspPtr own_;
  SnapshotRequests& requests_;
  std::map<std::uint64_t, base::Handle> checks_;
  std::uint64_t next_check_ = 0;
  std::vector<base::Handle> methods_;
};

}  // namespace grapevine::services
