// Routes the messages of a channel to the handler that is registered for their type.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/handle.h"
#include "comm/demultiplexer.h"
#include "comm/received_message.h"
#include "wire/message.h"

namespace grapevine::spreading {

// Finds the handler of a message by its type and channel: nobody else is asked, however many channels there are. One
// executor.
class Dispatcher final : public comm::Recipient<comm::ReceivedMessagePtr> {
 public:
  using Handler = std::function<void(const comm::ReceivedMessagePtr&)>;

  Dispatcher() = default;
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  // Sends messages with this content in `channel` to `handler`; without a channel, those of all channels in which
  // nobody handles them. Destroying the handle, also after the dispatcher, ends it.
  template <typename Content>
  base::Handle Register(const std::string& channel, Handler handler) {
    return Add(wire::Content(std::in_place_type<Content>).index(), channel, std::move(handler));
  }

  // Calls the handlers within this call, in the order in which they were registered. Each may end any of them.
  void Dispatch(const comm::ReceivedMessagePtr& message) const;

  // comm::Recipient: the handlers have bounds of their own.
  bool HasRoom() const override { return true; }
  void Take(const comm::ReceivedMessagePtr& message) override { Dispatch(message); }

 private:
  using HandlerPtr = std::shared_ptr<Handler>;  // to an empty one: it has ended
  using ByChannel = std::map<std::string, std::vector<HandlerPtr>>;

  base::Handle Add(std::size_t type, const std::string& channel, Handler handler);

  std::array<ByChannel, std::variant_size_v<wire::Content>> handlers_;  // by type
  base::Lifetime lifetime_;
};

}  // namespace grapevine::spreading
