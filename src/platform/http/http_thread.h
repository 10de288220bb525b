// A thread for an HTTP server whose TLS key is in a token. GnuTLS cannot put a handshake aside while its signature is
// made, so such a server must not run on the node's event loop. Internal to the library.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <thread>

#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "http/http_server.h"
#include "os/event_loop.h"

namespace grapevine::runtime {

// The object belongs to the owner's executor, where the handler and HttpServerOptions::refused still run. The owner
// sets the server up on loop() before Start, and destroys it after Stop and before this object.
class HttpThread {
 public:
  // `owner` must outlive the object.
  explicit HttpThread(base::Executor& owner);
  ~HttpThread();
  HttpThread(const HttpThread&) = delete;
  HttpThread& operator=(const HttpThread&) = delete;

  base::IoLoop& loop() { return loop_; }
  // Replaces the callbacks and the identity, which has a signer, by those for a server on loop(). Error: kInvalid.
  base::Result<void> Adapt(HttpServerOptions& options, HttpServer::Handler& handler);
  void Start();
  // Ends the thread. It does not wait for a signature that is being made.
  void Stop();

 private:
  class Signatures;

  base::Handle Forward(const base::HttpRequest& request, HttpServer::Respond respond);
  void PostToOwner(base::Task task) { owner_.Post(lifetime_.Guard(std::move(task))); }

  base::Executor& owner_;
  EventLoop loop_;
  const std::shared_ptr<Signatures> signatures_;
  std::thread thread_;
  // The server's thread uses these two.
  std::uint64_t next_request_ = 0;
  std::map<std::uint64_t, HttpServer::Respond> unanswered_;
  // The owner's executor uses these two.
  HttpServer::Handler handler_;
  std::map<std::uint64_t, base::Handle> handling_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
