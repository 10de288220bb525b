// The command line's side of a node's admin socket (admin_protocol.h).
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "os/event_loop.h"
#include "os/worker_pool.h"
#include "rpc/client.h"

namespace grapevine::tools {

// Blocks its thread, which must not be an executor's.
class AdminClient {
 public:
  // `socket`: path. kUnavailable if no node listens there; the message says how to start one.
  // A node that is just starting is waited for as long as `patience`.
  static base::Result<std::unique_ptr<AdminClient>> Connect(const std::string& socket, base::Duration patience = {});
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;

  // Joining may have to read a long ledger, and snapshots hundreds of gigabytes.
  static constexpr base::Duration kTimeout = std::chrono::minutes(5);
  static constexpr base::Duration kLongTimeout = std::chrono::hours(24);

  // The node's error has the node's message.
  base::Result<base::Bytes> Call(const char* method, base::Bytes request, base::Duration timeout = kTimeout);
  void Wait(base::Duration duration);
  // Makes later calls and waits end early (calls with kCancelled) once `stop` is readable or `output` has no reader any
  // more. Both descriptors must outlive this object; -1 means none.
  void EndWith(int stop, int output);

 private:
  AdminClient();
  base::Result<void> Dial(const std::string& socket);

  runtime::EventLoop loop_;
  runtime::WorkerPool workers_{loop_, 1};
  rpc::GrpcTransport transport_;
  std::unique_ptr<base::Connection> connection_;
  std::vector<std::unique_ptr<base::IoWatch>> ends_;
  bool is_ended_ = false;
};

}  // namespace grapevine::tools
