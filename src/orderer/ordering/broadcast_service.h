// Serves the streams of /orderer.AtomicBroadcast/Broadcast (docs/protocol/ordering.md#broadcast).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "base/transport.h"
#include "ordering/message.h"

namespace grapevine::ordering {

// Each envelope gets one answer before the next one is read, and a refusal ends its stream with gRPC's status OK. The
// service belongs to the server's executor, and serves from construction to destruction.
class BroadcastService {
 public:
  // Decides about an envelope, and gives the answer as an event of its own.
  using Handler = std::function<void(base::Bytes envelope, std::move_only_function<void(Answer)> answered)>;

  BroadcastService(base::Server& server, Handler handler);
  ~BroadcastService();
  BroadcastService(const BroadcastService&) = delete;
  BroadcastService& operator=(const BroadcastService&) = delete;

 private:
  class Client;

  Handler handler_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Client>> clients_;
  base::Handle serving_;
};

}  // namespace grapevine::ordering
