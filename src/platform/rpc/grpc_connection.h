// One connection as its server or client uses it, whichever thread runs its TLS and HTTP/2.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string_view>

#include "base/result.h"
#include "base/transport.h"
#include "rpc/session.h"

namespace grapevine::rpc {

struct ConnectionSettings {
  SessionSettings session;
  Keepalive keepalive;
};

// It belongs to the loop on which it was made. Its owner shares it with the connection's own events, so it may be
// closed inside any callback. Errors are reported through Callbacks::closed.
class GrpcConnection {
 public:
  // These run as events, never within a call of the owner.
  struct Callbacks {
    std::function<void()> secured;  // TLS is established
    std::function<void()> ready;    // and the remote's SETTINGS have come
    std::function<void(std::shared_ptr<StreamCore>)> request;
    std::function<void(const base::Error&)> closed;  // by itself; the last callback
    std::function<void()> slowed{};                  // reading pauses, because the client cancels calls too fast
  };
  using Streams = std::map<std::int32_t, std::shared_ptr<StreamCore>>;

  virtual ~GrpcConnection() = default;

  virtual void Start(Callbacks callbacks) = 0;
  // Replaces Callbacks::closed.
  virtual void OnClosed(std::function<void(const base::Error&)> closed) = 0;
  // Ends it; no callback, and no handler of its streams, runs any more.
  virtual void Close() = 0;
  virtual bool is_retiring() const = 0;

  // The remaining methods may be used after `secured`.
  virtual std::shared_ptr<StreamCore> Open(std::string_view method, const base::CallOptions& options) = 0;
  virtual const base::PeerInfo& peer() const = 0;
  virtual const Streams& streams() const = 0;
  // Refuses new streams, and closes the connection when the last stream has ended.
  virtual void GoAway() = 0;
  // Server: announces GoAway, and calls it when the client has confirmed that by answering a PING.
  virtual void Retire() = 0;
};

}  // namespace grapevine::rpc
