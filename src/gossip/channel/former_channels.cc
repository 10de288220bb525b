#include "channel/former_channels.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "msp/channel_mac.h"

namespace grapevine::channel {

FormerChannels::FormerChannels(const base::Environment& environment, msp::MessageCrypto& crypto,
                               const wire::PkiId& self, std::string_view stored,
                               std::function<void(std::string text)> store)
    : environment_(environment), crypto_(crypto), self_(self), store_(std::move(store)) {
  for (auto end = stored.find('\n'); end != std::string_view::npos; end = stored.find('\n')) {
    if (end > 0) former_.push_back({.name = std::string(stored.substr(0, end))});
    stored.remove_prefix(end + 1);
  }
}

void FormerChannels::NoteJoined(const std::string& channel) {
  joined_.insert(channel);
  const bool is_stored = former_.remove_if([&](const Former& former) { return former.name == channel; }) > 0;
  if (!is_stored && store_) storing_ = environment_.executor.After(kStoreDelay, [this] { Store(); });
}

void FormerChannels::NoteRemoved(const std::string& channel) {
  joined_.erase(channel);
  former_.push_back({.name = channel});
}

void FormerChannels::Store() {
  while (former_.size() > kMaxFormer) former_.pop_front();
  std::string text;
  for (const Former& channel : former_) text += channel.name + "\n";
  for (const std::string& name : joined_) text += name + "\n";
  store_(std::move(text));
}

bool FormerChannels::Answer(const comm::ReceivedMessagePtr& message) {
  const auto* request = message->message().As<wire::StateInfoPullRequest>();
  if (request == nullptr) return false;
  std::size_t compared = 0;
  for (auto channel = former_.rbegin(); channel != former_.rend() && compared++ < kMaxFormer; ++channel) {
    if (msp::ChannelMac(message->connection().pki_id, channel->name).view() != request->channel_mac.view()) continue;
    if (channel->state_info) {
      message->Respond(*channel->state_info);
    } else if (!channel->is_signing) {
      SignAndAnswer(*channel, message);
    }
    return true;
  }
  return false;
}

// The timestamp supersedes the earlier state infos, and is superseded when the channel is joined again. If the
// signature fails, the next request tries again.
void FormerChannels::SignAndAnswer(Former& channel, const comm::ReceivedMessagePtr& request) {
  wire::StateInfo info;
  info.pki_id = self_;
  info.channel_mac = base::Bytes::Copy(msp::ChannelMac(self_, channel.name).view());
  const std::int64_t now = environment_.executor.WallNow().time_since_epoch().count();
  info.timestamp = {static_cast<std::uint64_t>(std::max<std::int64_t>(now, 1)), 1};
  info.properties = wire::Properties{.ledger_height = 1, .left_channel = true};
  const base::Bytes payload = wire::EncodeMessage(wire::NewMessage(std::move(info)));
  channel.is_signing = true;
  channel.signature = crypto_.Sign(payload, [&channel, payload, request](const base::Result<base::Bytes>& signature) {
    channel.is_signing = false;
    if (!signature) return;
    channel.state_info = wire::Envelope::Make(payload, *signature);
    request->Respond(*channel.state_info);
  });
}

}  // namespace grapevine::channel
