// Calls of Docker's API at vm.endpoint. Internal to the library.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/io_loop.h"
#include "base/result.h"
#include "base/workers.h"
#include "config/configuration.h"
#include "rpc/link.h"
#include "rpc/resolver.h"

namespace grapevine::runtime {

struct DockerEndpoint {
  std::string socket_path;  // empty: the daemon is at `address`
  rpc::HostPort address;
  bool uses_tls = false;
};

// Accepts unix://PATH, and tcp://, http:// or https:// before HOST[:PORT]. The kInvalid error reads on from the value.
base::Result<DockerEndpoint> ParseDockerEndpoint(const config::DockerConfig& config);

struct DockerRequest {
  std::string method;
  std::string target;  // path and query, without a version of the API: the daemon then speaks its own
  std::string content_type = {};
  base::Bytes body = {};
  // The call fails if the daemon is silent for this long. Zero: it may be silent for ever.
  base::Duration patience = std::chrono::minutes(5);
  // Gets the body of a successful response piece by piece, instead of the result. An error ends the call. It must not
  // destroy the call's handle.
  std::function<base::Result<void>(base::ByteView)> stream = {};
};

// One executor, the loop's. It does nothing before the first call.
class DockerClient {
 public:
  // Gets the body of a successful response. The daemon's refusal is kNotFound for the status 404, else kInvalid, with
  // the daemon's words. kUnavailable, which names vm.endpoint, means that the daemon has not answered.
  using Answered = std::move_only_function<void(base::Result<std::string>)>;

  // `loop` and `workers` must outlive it, and it must outlive its calls.
  DockerClient(base::IoLoop& loop, base::Workers& workers, config::DockerConfig config);

  // `answered` runs once, as an event of its own. Destroying the handle closes the call's connection.
  base::Handle Call(DockerRequest request, Answered answered);
  // Returns whether a daemon has ever answered a call.
  bool has_answered() const { return has_answered_; }

 private:
  class PendingCall;

  base::IoLoop& loop_;
  base::Workers& workers_;
  const config::DockerConfig config_;
  const base::Result<DockerEndpoint> endpoint_;
  rpc::Resolver resolver_;
  rpc::RpcMetrics uncounted_{nullptr};
  const std::shared_ptr<rpc::SharedBuffers> buffers_;
  const rpc::TlsContext tls_{rpc::TlsContext::Role::kClient};
  bool has_answered_ = false;
};

}  // namespace grapevine::runtime
