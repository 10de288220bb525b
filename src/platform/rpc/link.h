// A connected socket with TLS on it, or without: turns readiness into bytes and back.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/io_loop.h"
#include "base/result.h"
#include "base/transport.h"
#include "rpc/rpc_metrics.h"
#include "rpc/socket.h"
#include "rpc/tls_connection.h"

namespace grapevine::rpc {

// Keeps connecting peers from delaying everybody else: a TLS handshake costs several milliseconds of a processor. The
// gate spreads the steps that run on the loop over its turns, and counts those that workers have.
class HandshakeGate {
 public:
  explicit HandshakeGate(base::IoLoop& loop) : loop_(loop) {}
  // Whether one more step of a handshake may be taken in this turn of the loop.
  bool Enter();
  // Whether a step had to wait in this turn or the one before. More connections would then only make all of them slow.
  bool is_crowded() const { return is_crowded_; }
  // Counts a step as given to workers until the handle is destroyed. The gate must outlive the handle.
  base::Handle CountStepOnWorker();
  // Whether so many steps wait for workers that those of further connections would only use up their timeouts.
  bool has_backlog() const { return steps_on_workers_ >= kBacklogSteps; }

 private:
  static constexpr int kStepsPerTurn = 4;
  static constexpr int kBacklogSteps = 64;
  void Refill();

  base::IoLoop& loop_;
  int left_ = kStepsPerTurn;
  bool has_refused_ = false;  // in this turn
  bool is_crowded_ = false;
  int steps_on_workers_ = 0;
  base::Handle refill_;
};

// Buffers that all links of one transport share: a link uses them only while it works, so that an idle connection costs
// no buffer at all.
struct SharedBuffers {
  explicit SharedBuffers(base::IoLoop& loop) : gate(loop) {}

  static constexpr std::size_t kReadBytes = 64UL << 10;
  static constexpr std::size_t kPlainBytes = 16UL << 10;  // one TLS record

  std::unique_ptr<char[]> received = std::make_unique_for_overwrite<char[]>(kReadBytes);
  std::unique_ptr<char[]> plain = std::make_unique_for_overwrite<char[]>(kPlainBytes);
  std::string output;  // HTTP/2 frames on their way to Link::Write
  std::string cipher;  // TLS records on their way to the socket
  HandshakeGate gate;
};

class LinkEvents {
 public:
  virtual ~LinkEvents() = default;
  // TLS is established, or there is none: the link can be written to.
  virtual void OnSecured() = 0;
  virtual void OnReceived(base::ByteView plaintext) = 0;
  // Everything written has left for the operating system, after it had not.
  virtual void OnDrained() = 0;
  // The connection is of no more use. The last event. Code as in TlsConnection.
  virtual void OnBroken(const base::Error& error) = 0;
};

// What a link leaves after its handshake, for a link on another loop.
struct FinishedHandshake {
  std::shared_ptr<TlsConnection> tls;  // null: plaintext
  std::string unsent;                  // The socket has not taken this ciphertext yet.
  std::string unread;                  // This ciphertext has arrived behind the handshake.
};
struct SecuredSocket {
  Socket socket;
  FinishedHandshake handshake;
};

class Link {
 public:
  // `tls` null: plaintext. `events` is kept alive by the link during an event; `loop` and `metrics` must outlive it.
  Link(base::IoLoop& loop, Socket socket, std::unique_ptr<TlsConnection> tls, std::shared_ptr<SharedBuffers> buffers,
       RpcMetrics& metrics);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Begins: the handshake, then events. Events come later, never within this call.
  void Start(const std::shared_ptr<LinkEvents>& events);
  // Gives the socket away, after which no event follows. Call it only inside OnSecured.
  SecuredSocket Release();
  // Takes the place of Start for a released socket. OnSecured, and maybe further events, come within this call.
  void Resume(const std::shared_ptr<LinkEvents>& events, FinishedHandshake handshake);
  // Takes all of `plaintext` over. What the operating system does not take now is kept, and `drained` is false until
  // OnDrained: write nothing more meanwhile. When the other side has closed, that is reported by OnBroken alone, after
  // what it had sent before. Only after OnSecured.
  base::Result<void> Write(base::ByteView plaintext);
  bool drained() const { return pending_.empty(); }
  // While reading is off, what the other side sends waits in the socket. A broken connection is still read to its end.
  void SetReading(bool is_on);
  // Says farewell and closes the socket; no event follows.
  void Close();
  bool is_open() const { return socket_.is_open(); }

  SharedBuffers& buffers() { return *buffers_; }
  base::PeerInfo MakePeerInfo() const;

 private:
  void Watch();
  void WaitToWrite(bool is_waiting);
  void OnReady(base::IoReady ready);
  void ReadAvailable();
  void Decrypt();
  base::Result<void> SendCipher();
  base::Result<void> SendBytes(base::ByteView bytes);
  void SendPending();
  void Broken(const base::Error& error);

  // These are defined in link_handshake.cc.
  void BeginHandshake();
  bool MayReadHandshake();
  void Handshake(base::ByteView received);
  void HandshakeOnWorker(base::ByteView received);
  void EndHandshakeStep(const base::Result<bool>& is_over);
  void Secured();

  base::IoLoop& loop_;
  Socket socket_;
  std::shared_ptr<TlsConnection> tls_;  // shared with a step of the handshake that runs on a worker
  std::shared_ptr<SharedBuffers> buffers_;
  RpcMetrics& metrics_;
  std::weak_ptr<LinkEvents> events_;
  std::unique_ptr<base::IoWatch> watch_;
  std::string pending_;  // ciphertext, or plaintext without TLS, that the operating system has not taken
  std::size_t pending_sent_ = 0;
  bool secured_ = false;
  bool is_reading_ = true;
  bool waits_to_write_ = false;
  base::Handle start_;         // the first step of the handshake, or the one on a worker
  base::Handle counted_step_;  // in the gate of `buffers_`
};

}  // namespace grapevine::rpc
