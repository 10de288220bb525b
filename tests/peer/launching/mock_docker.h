// A Docker daemon as far as a peer uses it: images and containers are entries in maps, and a test says what goes wrong.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/io_loop.h"
#include "rpc/link.h"
#include "rpc/unix_socket.h"

namespace grapevine::runtime {

// Returns the files of a tar archive, compressed or not, by name.
std::map<std::string, std::string> FilesOfTar(const std::string& archive);

class MockDocker {
 public:
  struct Request {
    std::string line;  // method and target
    std::string body;
  };
  struct Answer {
    int status = 200;  // 0: the answer is held back
    std::string body = {};
  };
  struct Container {
    nlohmann::json settings;
    std::map<std::string, std::string> files = {};
    bool is_started = false;
    std::optional<int> exit_status = {};
  };

  explicit MockDocker(base::IoLoop& loop);
  ~MockDocker();

  // These return the value for vm.endpoint.
  std::string ListenAt(const std::string& path);
  std::string ListenWithTls(rpc::TlsServerConfig tls);
  // Ends all connections, and listens no more. Images and containers stay.
  void GoAway();
  // Looks again at the requests whose answers are held back.
  void Resume();
  // Returns the requests whose line begins so.
  std::vector<Request> Requests(const std::string& beginning) const;

  std::set<std::string> images;
  std::map<std::string, Container> containers;
  std::map<std::string, Answer> faults;  // by the beginning of a request's line
  std::optional<int> build_status = 0;   // the exit status of containers that build; nothing: they hang
  std::string output;                    // what each container prints
  std::string compiled = "a program";    // what is downloaded from a container

 private:
  class Connection;

  void Accept();
  Answer Serve(const Request& request);
  Answer ServeContainer(const Request& request, const std::string& name, const std::string& action);

  base::IoLoop& loop_;
  rpc::RpcMetrics metrics_{nullptr};
  std::shared_ptr<rpc::SharedBuffers> buffers_ = std::make_shared<rpc::SharedBuffers>(loop_);
  const rpc::TlsContext context_{rpc::TlsContext::Role::kServer};
  std::optional<rpc::TlsServerConfig> tls_;
  rpc::UnixListener listener_;
  std::unique_ptr<base::IoWatch> watch_;
  std::list<std::shared_ptr<Connection>> connections_;
  std::vector<Request> requests_;
};

}  // namespace grapevine::runtime
