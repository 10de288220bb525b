// The TLS handshake of a Link. A step takes what was received and gives what is to be sent; it runs on a worker if the
// connection has workers. The socket and all events stay on the loop.
#include <memory>
#include <string>
#include <utility>

#include "base/workers.h"
#include "rpc/link.h"

namespace grapevine::rpc {

using base::ByteView;
using base::Result;

namespace {
constexpr base::Duration kCrowdedFor = std::chrono::milliseconds(10);
}  // namespace

bool HandshakeGate::Enter() {
  if (left_ == 0) {
    has_refused_ = is_crowded_ = true;
    return false;
  }
  if (left_ == kStepsPerTurn) refill_ = loop_.BeforeWait([this] { Refill(); });
  --left_;
  return true;
}

void HandshakeGate::Refill() {
  left_ = kStepsPerTurn;
  is_crowded_ = std::exchange(has_refused_, false);
  if (!is_crowded_) return;
  // The connections that have waited may be gone by the next turn, and never enter again.
  refill_ = loop_.After(kCrowdedFor, [this] { is_crowded_ = false; });
}

base::Handle HandshakeGate::CountStepOnWorker() {
  ++steps_on_workers_;
  return base::Handle([this] { --steps_on_workers_; });
}

void Link::BeginHandshake() {
  if (secured_) return;
  if (!tls_) return Secured();
  if (tls_->is_client()) Handshake({});
}

bool Link::MayReadHandshake() { return tls_->handshake_workers() != nullptr || buffers_->gate.Enter(); }

void Link::Handshake(ByteView received) {
  if (tls_->handshake_workers() != nullptr) return HandshakeOnWorker(received);
  tls_->SetInput(received);
  buffers_->cipher.clear();
  EndHandshakeStep(tls_->Handshake(buffers_->cipher));
}

// Only the worker touches the TLS connection until the step is over: the socket is not watched meanwhile, and Close
// leaves a connection alone that is not secured. A step that has begun when the link is closed destroys the connection.
void Link::HandshakeOnWorker(ByteView received) {
  struct Step {
    std::string input;  // Data that follows the handshake is decrypted from here.
    std::string output{};
  };
  const auto step = std::make_shared<Step>(std::string(received));
  watch_.reset();
  counted_step_ = buffers_->gate.CountStepOnWorker();
  start_ = tls_->handshake_workers()->Run(
      base::WorkKind::kHandshake,
      [tls = tls_, step] {
        tls->SetInput(step->input);
        return tls->Handshake(step->output);
      },
      [this, step](const Result<bool>& is_over) {
        const auto keep = events_.lock();
        if (!keep) return;
        counted_step_.Reset();
        Watch();
        buffers_->cipher.assign(step->output);
        EndHandshakeStep(is_over);
      });
}

void Link::EndHandshakeStep(const Result<bool>& is_over) {
  const auto sent = SendCipher();  // also the alert that tells the other side why
  if (!is_over) return Broken(is_over.error());
  if (!sent) return Broken(sent.error());
  if (!*is_over) return;
  Secured();
  Decrypt();
}

SecuredSocket Link::Release() {
  watch_.reset();
  std::string unread(tls_ ? tls_->TakeInput() : ByteView());
  return {.socket = std::move(socket_),
          .handshake = {.tls = std::move(tls_), .unsent = pending_.substr(pending_sent_), .unread = std::move(unread)}};
}

void Link::Resume(const std::shared_ptr<LinkEvents>& events, FinishedHandshake handshake) {
  events_ = events;
  tls_ = std::move(handshake.tls);
  pending_ = std::move(handshake.unsent);
  Watch();
  Secured();
  if (!tls_) return;
  tls_->SetInput(handshake.unread);
  Decrypt();
}

void Link::Secured() {
  secured_ = true;
  if (const auto events = events_.lock()) events->OnSecured();
}

}  // namespace grapevine::rpc
