// How a service finds the channels that it serves, and how it keeps its own state in each of them.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/handle.h"
#include "base/observers.h"

namespace grapevine::committer {

// Lists the channels that are open, each as a `View`. node::ChannelTable implements it. It must outlive the services
// that use it. Use it on one executor.
template <typename View>
class ChannelDirectory {
 public:
  virtual ~ChannelDirectory() = default;

  // Returns null unless the channel is open. The view is valid until `closed` reports it.
  virtual View* Find(const std::string& name) const = 0;
  // Lists the open channels in order of name.
  virtual std::vector<std::string> Names() const = 0;

  // The owner of a view reports it to `opened` once Find returns it. It reports it to `closed` when Find no longer
  // does, and destroys it right afterwards. The name may then open again with another view.
  base::Observers<const std::string&, View&> opened;
  base::Observers<const std::string&, View&> closed;
};

// Holds the states of all services in one view. A service that has calls to end uses it through PerChannel.
using ServiceStates = std::map<const void*, std::shared_ptr<void>>;

// Gives a service one `State` in each open channel. The state lies in the channel's view, and is destroyed with the
// view or with this object, whichever goes first.
template <typename View, typename State>
class PerChannel {
 public:
  using Make = std::function<std::unique_ptr<State>(const std::string& name, View& view)>;
  using EndCalls = std::function<void(const std::string& name)>;

  // `make` runs for each channel that is open now or opens later. `end_calls` runs when a channel closes, while its
  // state still exists. It must end all calls that use the state or the view, and is empty if there are none.
  PerChannel(ChannelDirectory<View>& channels, const Make& make, EndCalls end_calls) : channels_(channels) {
    const auto open = [this, make](const std::string& name, View& view) { view.states()[this] = make(name, view); };
    for (const std::string& name : channels.Names()) open(name, *channels.Find(name));
    opened_ = channels.opened.Add(open);
    closed_ = channels.closed.Add([this, end_calls = std::move(end_calls)](const std::string& name, View& view) {
      if (end_calls) end_calls(name);
      view.states().erase(this);
    });
  }
  ~PerChannel() {
    for (const std::string& name : channels_.Names()) channels_.Find(name)->states().erase(this);
  }
  PerChannel(const PerChannel&) = delete;
  PerChannel& operator=(const PerChannel&) = delete;

  // Returns null unless the channel is open.
  State* Find(const std::string& name) const {
    View* const view = channels_.Find(name);
    if (view == nullptr) return nullptr;
    const auto found = view->states().find(this);
    return found == view->states().end() ? nullptr : static_cast<State*>(found->second.get());
  }

 private:
  ChannelDirectory<View>& channels_;
  base::Handle opened_;
  base::Handle closed_;
};

}  // namespace grapevine::committer
