#include "delivery/orderer_probe.h"

#include <algorithm>
#include <utility>

#include "base/grpc_methods.h"
#include "base/silence.h"

namespace grapevine::delivery {

OrdererProbe::OrdererProbe(const OrdererStreamContext& context, Done done)
    : context_(context), done_(std::move(done)) {}

void OrdererProbe::Start(std::vector<OrdererAddress> orderers, const base::Endpoint& source) {
  if (is_running_ || orderers.empty()) return;
  Cancel();
  is_running_ = true;
  orderers_ = std::move(orderers);
  if (std::ranges::count(orderers_, chosen_) == 0) channel_.reset();
  const auto found = std::ranges::find(orderers_, source, &OrdererAddress::endpoint);
  if (channel_ == nullptr && !has_failed_ && found != orderers_.end()) Choose(*found);
  channel_ != nullptr ? AskChosen() : DialAll();
}

void OrdererProbe::Cancel() {
  is_running_ = false;
  call_.Reset();
  dials_.clear();
}

void OrdererProbe::Choose(const OrdererAddress& address) {
  chosen_ = address;
  channel_ = std::make_unique<base::ClientChannel>(
      context_.environment.executor,
      [&dialer = context_.dialer, address](base::Duration timeout, base::ClientChannel::Dialled done) {
        return dialer.Dial(address, timeout, std::move(done));
      },
      base::ClientChannelOptions{.dial_timeout = context_.conn_timeout});
}

// A proxy's error counts as an answer, because a proxy may not know the probe's method.
void OrdererProbe::AskChosen() {
  const base::Duration timeout = context_.conn_timeout * (channel_->is_connected() ? 1 : 2);
  call_ = channel_->Ask(methods::kProbe, {}, {.metadata = {}, .timeout = timeout},
                        [this](const base::Result<base::UnaryResult>& answer) {
                          if (answer && answer->status.code != base::StatusCode::kDeadlineExceeded) return Finish(true);
                          DialAll();
                        });
}

// A completed handshake counts as an answer.
void OrdererProbe::DialAll() {
  channel_.reset();
  awaited_dials_ = orderers_.size();
  for (std::size_t i = 0; i < orderers_.size(); ++i) {
    dials_.push_back(context_.dialer.Dial(orderers_[i], context_.conn_timeout,
                                          [this, i](const base::Result<std::unique_ptr<base::Connection>>& connection) {
                                            Dialled(i, connection.has_value());
                                          }));
  }
}

// The other dials go on after the first answer, because Fabric's orderer logs an error for an abandoned handshake.
void OrdererProbe::Dialled(std::size_t index, bool is_reached) {
  if (!is_running_) return;
  if (is_reached) Choose(orderers_[index]);
  if (is_reached || --awaited_dials_ == 0) Finish(is_reached);
}

void OrdererProbe::Finish(bool is_reached) {
  is_running_ = false;
  has_failed_ = !is_reached;
  done_(is_reached);
}

}  // namespace grapevine::delivery
