// Short contacts that leave no stream: Comm::Probe and Comm::Handshake.
// Internal to the library.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "base/transport.h"
#include "comm/context.h"
#include "comm/peer_dialer.h"

namespace grapevine::comm {

// `done` runs once, as an event of its own; destroying the handle gives up.
class Probes {
 public:
  using Done = std::move_only_function<void(base::Result<ConnectionInfo>)>;

  Probes(const Context& context, PeerDialer& dialer) : context_(context), dialer_(dialer) {}
  Probes(const Probes&) = delete;
  Probes& operator=(const Probes&) = delete;

  // Authenticates with the probe flag and waits until the responder has ended the stream: with OK it knows us.
  base::Handle Handshake(const base::Endpoint& endpoint, Done done);
  base::Handle Probe(const base::Endpoint& endpoint, PeerDialer::OnProbed done);
  // Ends all contacts under way with `error`.
  void FailAll(const base::Error& error);

 private:
  // Waits for the responder's verdict.
  struct Ending final : base::StreamHandler {
    Ending(Probes& probes, std::uint64_t which, std::shared_ptr<const ConnectionInfo> remote)
        : owner(probes), id(which), info(std::move(remote)) {}
    void OnMessage(base::Bytes) override {}
    void OnSent(std::size_t) override {}
    void OnHalfClose() override {}
    void OnEnd(const base::Status& status) override;

    Probes& owner;
    std::uint64_t id;
    std::shared_ptr<const ConnectionInfo> info;
    std::unique_ptr<OwnedStream> stream;
  };
  struct Pending {
    Done done;
    base::Handle dial;
    std::unique_ptr<Ending> ending;
  };

  void Connected(std::uint64_t id, base::Result<std::unique_ptr<comm::Handshake>> handshake);
  base::Handle Add(std::uint64_t id, Pending pending);
  void Finish(std::uint64_t id, base::Result<ConnectionInfo> result);

  const Context& context_;
  PeerDialer& dialer_;
  std::uint64_t next_id_ = 1;
  std::map<std::uint64_t, Pending> probes_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
