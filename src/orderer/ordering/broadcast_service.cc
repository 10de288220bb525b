#include "ordering/broadcast_service.h"

#include <utility>

#include "base/access_table.h"

namespace grapevine::ordering {

class BroadcastService::Client final : public base::StreamHandler {
 public:
  Client(BroadcastService& service, std::uint64_t id, std::unique_ptr<base::Stream> stream)
      : service_(service), id_(id), stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->Read(1);
  }

  void OnMessage(base::Bytes message) override {
    is_deciding_ = true;
    service_.handler_(std::move(message), lifetime_.Guard([this](const Answer& answer) { Send(answer); }));
  }
  // A client that does not take its answers is not read from, so that they cannot pile up.
  void OnSent(std::size_t /*count*/) override {
    if (!is_finished_) stream_->Read(1);
  }
  void OnHalfClose() override {
    is_half_closed_ = true;
    if (!is_deciding_) Finish();
  }
  void OnEnd(const base::Status& /*status*/) override { service_.clients_.erase(std::uint64_t{id_}); }

 private:
  void Send(const Answer& answer) {
    is_deciding_ = false;
    stream_->Send(EncodeAnswer(answer));
    if (!answer.ok() || is_half_closed_) Finish();
  }
  void Finish() {
    if (!std::exchange(is_finished_, true)) stream_->Finish({});
  }

  BroadcastService& service_;
  const std::uint64_t id_;
  std::unique_ptr<base::Stream> stream_;
  bool is_deciding_ = false;
  bool is_half_closed_ = false;
  bool is_finished_ = false;
  base::Lifetime lifetime_;
};

BroadcastService::BroadcastService(base::Server& server, Handler handler) : handler_(std::move(handler)) {
  serving_ = server.ServeStream(ServedTo(base::Audience::kChannelPolicy, methods::kBroadcast),
                                [this](std::unique_ptr<base::Stream> stream) {
                                  const std::uint64_t id = next_id_++;
                                  clients_[id] = std::make_unique<Client>(*this, id, std::move(stream));
                                });
}

BroadcastService::~BroadcastService() = default;

}  // namespace grapevine::ordering
