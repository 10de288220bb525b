// A channel as endorsing needs it. The node implements it; tests have recorded ones.
#pragma once

#include <functional>
#include <memory>

#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "endorsement/state_snapshot.h"
#include "msp/channel_config.h"

namespace grapevine::endorsement {

// One executor.
class Channel {
 public:
  virtual ~Channel() = default;

  // The newest configuration, which says who may do what. Not null.
  virtual msp::ChannelConfigPtr config() const = 0;
  // The state after the newest block that is judged. kUnavailable while that is not up to date: other endorsers would
  // read other versions.
  using UseState = std::move_only_function<void(base::Result<std::shared_ptr<const StateSnapshot>>)>;
  // `use` gets the state on a worker, or the error on the executor; then `done` runs, as an event of its own.
  // Destroying the handle suppresses `done`.
  virtual base::Handle OpenState(UseState use, base::Task done) = 0;
};

}  // namespace grapevine::endorsement
