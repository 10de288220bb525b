#include "launching/docker/http_exchange.h"

#include <utility>

#include "base/duration.h"
#include "launching/docker/http_response.h"

namespace grapevine::runtime {

using base::ByteView;
using base::ErrorCode;
using base::Result;

namespace {

// The loop sends no more of a body in one turn.
constexpr std::size_t kUploadPieceBytes = std::size_t{128} << 10;

class RunningExchange final : public rpc::LinkEvents {
 public:
  RunningExchange(base::IoLoop& loop, std::unique_ptr<rpc::Link> link, HttpExchange exchange)
      : loop_(loop), link_(std::move(link)), exchange_(std::move(exchange)), unsent_(exchange_.body) {
    RenewPatience();
  }

  rpc::Link& link() { return *link_; }

 private:
  void OnSecured() override { Send(exchange_.head); }
  void OnDrained() override { SendBody(); }

  void OnReceived(ByteView bytes) override {
    RenewPatience();
    const auto body = response_.Read(bytes);
    if (!body) return End(std::unexpected(body.error()));
    const auto taken = body->empty() ? Result<void>() : exchange_.received(response_.status(), *body);
    if (!taken) return End(std::unexpected(taken.error()));
    if (response_.is_complete()) End(response_.status());
  }

  // A response without a length ends with the connection.
  void OnBroken(const base::Error& error) override {
    response_.ReadEnd();
    End(response_.is_complete() ? Result<unsigned>(response_.status()) : std::unexpected(error));
  }

  void Send(ByteView bytes) {
    RenewPatience();
    if (const auto written = link_->Write(bytes); !written) return End(std::unexpected(written.error()));
    if (link_->drained() && !unsent_.empty()) next_piece_ = loop_.After({}, [this] { SendBody(); });
  }

  void SendBody() {
    const ByteView piece = unsent_.substr(0, kUploadPieceBytes);
    unsent_.remove_prefix(piece.size());
    if (!piece.empty()) Send(piece);
  }

  void RenewPatience() {
    if (exchange_.patience == base::Duration::zero()) return;
    timer_ = loop_.After(exchange_.patience, [this] {
      End(base::Fail(ErrorCode::kTimeout, "no answer within {}", base::FormatDuration(exchange_.patience)));
    });
  }

  // The owner hears of it outside of the link's events, so that it may destroy everything.
  void End(Result<unsigned> outcome) {
    link_->Close();
    next_piece_.Reset();
    timer_ = loop_.After({}, [ended = std::move(exchange_.ended), outcome = std::move(outcome)]() mutable {
      std::exchange(ended, nullptr)(std::move(outcome));
    });
  }

  base::IoLoop& loop_;
  const std::unique_ptr<rpc::Link> link_;
  HttpExchange exchange_;
  ByteView unsent_;  // the rest of the request's body
  HttpResponseReader response_;
  base::Handle next_piece_;
  base::Handle timer_;
};

}  // namespace

base::Handle StartExchange(base::IoLoop& loop, std::unique_ptr<rpc::Link> link, HttpExchange exchange) {
  auto running = std::make_shared<RunningExchange>(loop, std::move(link), std::move(exchange));
  running->link().Start(running);
  return base::Handle([running = std::move(running)]() mutable { running.reset(); });
}

}  // namespace grapevine::runtime
