// Channels that a test opens and closes, in place of a peer's table.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "committer/channel_view.h"

namespace grapevine::services {

template <typename View>
class GivenDirectory final : public committer::ChannelDirectory<View> {
 public:
  GivenDirectory() = default;
  GivenDirectory(const std::string& name, View& view) { Open(name, view); }

  // `view` is borrowed until Close, or until the services are destroyed.
  void Open(const std::string& name, View& view) {
    views_.emplace(name, &view);
    this->opened.Tell(name, view);
  }
  void Close(const std::string& name) {
    if (const auto erased = views_.extract(name)) this->closed.Tell(name, *erased.mapped());
  }

  View* Find(const std::string& name) const override {
    const auto found = views_.find(name);
    return found == views_.end() ? nullptr : found->second;
  }
  std::vector<std::string> Names() const override {
    std::vector<std::string> names;
    names.reserve(views_.size());
    for (const auto& [name, view] : views_) names.push_back(name);
    return names;
  }

 private:
  std::map<std::string, View*> views_;
};

using GivenChannels = GivenDirectory<committer::ChannelView>;

}  // namespace grapevine::services
