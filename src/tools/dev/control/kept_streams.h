// Keeps applications' streams of blocks and chaincode events, and their calls that wait for a commit, open while a
// peer's ledgers are saved or restored.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/executor.h"
#include "base/transport.h"

namespace grapevine::tools {

using ChannelHeights = std::map<std::string, std::uint64_t>;

// Stands between a peer's server and its services, and passes all other methods through. One executor. It must outlive
// the services, and destroying it cancels the streams.
class KeptStreams final : public base::Server {
 public:
  using HeightOf = std::function<std::uint64_t(const std::string& channel)>;

  // `server` must outlive it. `height_of` returns the number of a channel's ordered blocks.
  KeptStreams(base::Executor& executor, base::Server& server, HeightOf height_of);
  ~KeptStreams() override;
  KeptStreams(const KeptStreams&) = delete;
  KeptStreams& operator=(const KeptStreams&) = delete;

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override;
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override {
    return server_.ServeUnary(std::move(method), std::move(handler));
  }
  const base::Endpoint& address() const override { return server_.address(); }

  // Separates the streams from the services, which may then stop unnoticed. New streams wait.
  void Detach();
  // Moves the detached streams to restored chains. A client that had all blocks goes on with the next new one.
  // A call that waits for a commit ends with ABORTED.
  void Rewind(const ChannelHeights& before);
  // Gives the streams to the services that serve their methods now. Without one a stream ends with UNAVAILABLE.
  void Attach();

 private:
  class Listener;
  class Link;
  struct Route {
    std::function<void(std::unique_ptr<base::Stream>)> handler;  // null: no service has the method at the moment
    base::Handle served;
  };

  base::Executor& executor_;
  base::Server& server_;
  const HeightOf height_of_;
  bool is_detached_ = false;
  bool was_rewound_ = false;
  std::map<std::string, Route> routes_;  // by method
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Listener>> listeners_;
};

}  // namespace grapevine::tools
