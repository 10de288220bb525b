// One stream of consecutive blocks, or headers, from one orderer: dialled, requested, and taken apart. Verifies
// what the messages are, not whether the blocks are genuine.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/orderer_sources.h"
#include "msp/message_crypto.h"

namespace grapevine::delivery {

// The reason why an attempt to get blocks ended.
struct DeliverFailure {
  const char* reason = "";  // label of a counter
  std::string message;
  bool terminal = false;      // trying again is of no use
  bool is_forbidden = false;  // The orderer does not let this peer read the channel.
};

// What is the same for every stream of a client. References are borrowed and must outlive the streams.
struct OrdererStreamContext {
  base::Environment environment;
  Dialer& dialer;
  msp::MessageCrypto& crypto;
  std::string channel;
  base::Bytes identity;  // own serialised identity
  base::Duration conn_timeout{};
};

struct OrdererStreamOptions {
  std::uint64_t start = 0;
  bool headers_only = false;
  std::size_t max_message_bytes = base::Stream::kTransportLimit;
  bool from_newest = false;  // begins with the orderer's newest block instead of `start`
};

class OrdererStreamUser {
 public:
  virtual ~OrdererStreamUser() = default;
  // The request is on its way.
  virtual void OnOpened() = 0;

  // The next block; for headers only, perhaps without data. Shares the received message's buffer.
  virtual void OnBlock(std::uint64_t number, msp::Block block) = 0;

  // The last event.
  virtual void OnStreamFailed(DeliverFailure failure) = 0;
};

// Dials from construction on; nothing is received before the first Read. May be destroyed in every event. One executor.
class OrdererStream final : private base::StreamHandler {
 public:
  // `context` and `user` are borrowed and must outlive it.
  OrdererStream(const OrdererStreamContext& context, const OrdererAddress& address, OrdererStreamOptions options,
                OrdererStreamUser& user);

  // Takes one more block. Before OnOpened it is remembered.
  void Read();
  // The request has been sent, and the stream has not failed.
  bool open() const { return stream_ != nullptr; }
  base::StreamProgress progress() const { return open() ? stream_->progress() : base::StreamProgress(); }
  // Checks whether the orderer still answers on the stream's connection. The stream must be open. `done` does not run
  // after the stream has failed, or the handle is destroyed.
  base::Handle Probe(std::move_only_function<void(bool is_answered)> done) const;

 private:
  void Connected(base::Result<std::unique_ptr<base::Connection>> connection);
  void Signed(const base::Bytes& payload, base::Result<base::Bytes> signature);
  void Fail(DeliverFailure failure);

  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t) override {}
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

  const OrdererStreamContext& context_;
  OrdererStreamOptions options_;
  OrdererStreamUser& user_;
  std::uint64_t next_;
  std::size_t wanted_ = 0;  // blocks to read once the stream is open
  base::Handle pending_;    // dialling or signing
  std::unique_ptr<base::Connection> connection_;
  std::unique_ptr<base::Stream> stream_;
};

}  // namespace grapevine::delivery
