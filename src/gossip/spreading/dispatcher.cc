#include "spreading/dispatcher.h"

namespace grapevine::spreading {

base::Handle Dispatcher::Add(std::size_t type, const std::string& channel, Handler handler) {
  auto added = std::make_shared<Handler>(std::move(handler));
  handlers_.at(type)[channel].push_back(added);
  auto forget = lifetime_.Guard([this, type, channel, added] {
    const auto registered = handlers_.at(type).find(channel);
    std::erase(registered->second, added);
    if (registered->second.empty()) handlers_.at(type).erase(registered);
  });
  return base::Handle([added, forget = std::move(forget)]() mutable {
    forget();
    *added = nullptr;
  });
}

void Dispatcher::Dispatch(const comm::ReceivedMessagePtr& message) const {
  const ByChannel& channels = handlers_.at(message->message().content.index());
  auto found = channels.find(message->message().channel);
  if (found == channels.end()) found = channels.find({});
  if (found == channels.end()) return;
  const std::vector<HandlerPtr> handlers = found->second;
  for (const HandlerPtr& handler : handlers) {
    if (const Handler called = *handler) called(message);  // a copy, which may end itself
  }
}

}  // namespace grapevine::spreading
