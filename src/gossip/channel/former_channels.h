// Tells other peers that this one is no longer in a channel (docs/protocol/dissemination.md#former-channels). They keep
// its last state info for as long as it is alive, also if the channel was removed while it was stopped.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/environment.h"
#include "comm/received_message.h"
#include "msp/message_crypto.h"

namespace grapevine::channel {

// Stores the names of the channels that the peer has joined, and answers requests for the state infos of those that it
// has not joined now. GossipService owns it, and uses it on its executor. References are borrowed.
class FormerChannels {
 public:
  // This many former channels are stored; the oldest one makes room.
  static constexpr std::size_t kMaxFormer = 64;
  // No more than this is read of the stored text.
  static constexpr std::size_t kMaxStoredBytes = 256 * 1024;
  // Channels that are joined within this time share one write.
  static constexpr base::Duration kStoreDelay = std::chrono::seconds(1);

  // `stored` is the last text that `store` got before this start. It has a name on each line. A damaged name matches no
  // request, so it needs no check. `store` may be empty.
  FormerChannels(const base::Environment& environment, msp::MessageCrypto& crypto, const wire::PkiId& self,
                 std::string_view stored, std::function<void(std::string text)> store);

  void NoteJoined(const std::string& channel);
  void NoteRemoved(const std::string& channel);
  // Answers a request for the state infos of a former channel. Returns false for any other message.
  bool Answer(const comm::ReceivedMessagePtr& message);

 private:
  struct Former {
    std::string name;
    std::optional<wire::Envelope> state_info{};  // It is signed for the first request.
    bool is_signing = false;
    base::Handle signature{};
  };

  void SignAndAnswer(Former& channel, const comm::ReceivedMessagePtr& request);
  void Store();

  const base::Environment& environment_;
  msp::MessageCrypto& crypto_;
  const wire::PkiId self_;
  const std::function<void(std::string text)> store_;
  std::set<std::string> joined_;
  std::list<Former> former_;  // The oldest one comes first.
  base::Handle storing_;
};

}  // namespace grapevine::channel
