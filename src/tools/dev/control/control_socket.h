// Serves the calls of dev_protocol.h for a development network.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "dev/dev_network.h"
#include "rpc/server.h"

namespace grapevine::tools {

// One executor, the loop of the network, which must outlive it. Calls that have to run the loop wait for ServeNext.
class ControlSocket {
 public:
  struct Options {
    bool is_quiet = false;       // the terminal is not told of the calls
    std::function<void()> stop;  // ends the network
  };

  // Listens at the socket of the network's entry.
  static base::Result<std::unique_ptr<ControlSocket>> Listen(DevNetwork& network, Options options);
  ControlSocket(const ControlSocket&) = delete;
  ControlSocket& operator=(const ControlSocket&) = delete;

  bool has_calls() const { return !calls_.empty(); }
  // Answers the oldest call, and blocks while it runs the loop. An error ends the network. Precondition: has_calls().
  base::Result<void> ServeNext();

 private:
  using Action = base::Result<std::string> (ControlSocket::*)(const std::string& request);
  struct Call {
    Action action = nullptr;
    std::unique_ptr<base::UnaryCall> call;
  };

  ControlSocket(DevNetwork& network, Options options, std::unique_ptr<rpc::GrpcServer> server);
  void Queue(const char* method, Action action);
  base::Result<std::string> RevokeUser(const std::string& encoded);
  base::Result<std::string> Save(const std::string& name);
  base::Result<std::string> Restore(const std::string& name);
  base::Result<std::string> LoadState(const std::string& request);
  base::Result<std::string> ListPrivateKeys(const std::string& request);
  base::Result<std::string> Hold(const std::string& request);
  base::Result<std::string> Cut(const std::string& request);
  base::Result<std::string> Release(const std::string& request);
  std::string Tell(const std::string& line) const;

  DevNetwork& network_;
  const Options options_;
  const std::unique_ptr<rpc::GrpcServer> server_;
  std::vector<base::Handle> served_;
  std::deque<Call> calls_;
  base::Handle reminder_;  // tells the terminal of transactions that are held
};

// Adds the remedy to an error that a full disk has caused.
base::Error WithDiskRemedy(base::Error error);

}  // namespace grapevine::tools
