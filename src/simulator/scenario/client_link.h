// A simulated client's connection to one of its organisation's peers, which it reaches as through a load balancer: a
// new connection goes to any ready peer that has joined the channel. In a strict run it goes to unready ones too, as
// from a client that knows the peers' addresses.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "scenario/stage.h"

namespace grapevine::scenario {

// It belongs to the executor of its host.
class ClientLink {
 public:
  struct Request {
    std::string method;
    base::Bytes message;
    base::Duration timeout{};
    // Runs when the request leaves, with the peer's name, which is empty if there is none. It runs again if the peer
    // has sent its clients elsewhere without seeing the request.
    std::function<void(const std::string& peer)> on_start{};
    std::function<void(const base::Bytes& response)> on_message{};
    std::function<void(const base::Status& status)> on_end{};
  };

  // `stage` and `host` must outlive it.
  ClientLink(const Stage& stage, simulation::Host& host, std::string organization, std::string channel);
  ~ClientLink();
  ClientLink(const ClientLink&) = delete;
  ClientLink& operator=(const ClientLink&) = delete;

  // Connects if necessary, and sends a request. Destroying the handle cancels it; detach it or destroy it first.
  base::Handle Send(Request request);
  // Makes later requests use a new connection.
  void Reconnect() { connection_.reset(); }
  base::SteadyTime last_dial() const { return last_dial_; }

 private:
  struct Exchange;

  void Start(const std::shared_ptr<Exchange>& exchange);
  void Dial();
  void Dialled(base::Result<std::unique_ptr<base::Connection>> connection);
  void End(const std::shared_ptr<Exchange>& exchange, const base::Status& status);

  const Stage& stage_;
  simulation::Host& host_;
  const std::string organization_;
  const std::string channel_;
  std::string peer_;
  base::SteadyTime last_dial_{};
  std::shared_ptr<base::Connection> connection_;
  std::vector<std::shared_ptr<Exchange>> exchanges_;
  std::vector<std::weak_ptr<Exchange>> waiting_;  // These wait for the dial.
  base::Handle dial_;
};

}  // namespace grapevine::scenario
