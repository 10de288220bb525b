#include "runtime/docker/http_exchange.h"

#include <http_parser.h>

#include <optional>
#include <utility>

#include "base/duration.h"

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
    http_parser_init(&parser_, HTTP_RESPONSE);
    parser_.data = this;
    http_parser_settings_init(&settings_);
    settings_.on_body = [](http_parser* parser, const char* data, std::size_t size) {
      auto& self = *static_cast<RunningExchange*>(parser->data);
      if (auto taken = self.exchange_.received(parser->status_code, {data, size}); !taken) {
        self.outcome_ = std::unexpected(std::move(taken.error()));
      }
      return self.outcome_ ? 1 : 0;
    };
    settings_.on_message_complete = [](http_parser* parser) {
      static_cast<RunningExchange*>(parser->data)->outcome_ = unsigned{parser->status_code};
      return 1;  // nothing behind it is read
    };
    RenewPatience();
  }

  rpc::Link& link() { return *link_; }

 private:
  void OnSecured() override { Send(exchange_.head); }
  void OnDrained() override { SendBody(); }

  void OnReceived(ByteView bytes) override {
    RenewPatience();
    const std::size_t parsed = http_parser_execute(&parser_, &settings_, bytes.data(), bytes.size());
    if (outcome_) return End(*outcome_);
    if (parsed == bytes.size() && parser_.http_errno == HPE_OK) return;
    End(base::Fail(ErrorCode::kInvalid, "the answer is not HTTP/1.1: {}",
                   http_errno_description(HTTP_PARSER_ERRNO(&parser_))));
  }

  // A response without a length ends with the connection.
  void OnBroken(const base::Error& error) override {
    http_parser_execute(&parser_, &settings_, nullptr, 0);
    End(outcome_.value_or(std::unexpected(error)));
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
  http_parser parser_{};
  http_parser_settings settings_{};
  std::optional<Result<unsigned>> outcome_;  // set by the parser's callbacks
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
