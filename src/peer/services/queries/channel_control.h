// The channels of the peer itself, as clients see and change them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::services {

// Implemented by the peer; tests have given ones. One executor. What is asked for goes on if the client goes away.
class ChannelControl {
 public:
  // Runs once, as an event of its own; errors are for the client.
  using Done = std::move_only_function<void(base::Result<void>)>;

  virtual ~ChannelControl() = default;
  // Returns the joined channels in order of name; some may not be served yet.
  virtual std::vector<std::string> Channels() const = 0;
  // Joins by a serialised configuration block, which comes from an administrator and is trusted. When it is done the
  // channel is served.
  virtual void Join(base::Bytes block, Done done) = 0;
  // Joins by the snapshot in a folder of the peer's machine. Takes long: `done` runs when that has begun and nothing
  // was wrong for some seconds.
  virtual void JoinBySnapshot(std::string folder, Done done) = 0;
  // Returns the snapshot by which a channel is being joined; empty if there is none.
  virtual std::string joining_snapshot() const = 0;
  // Whether ledgers were rolled back and are not complete again: nobody shall rely on their state.
  virtual bool is_incomplete() const = 0;
};

}  // namespace grapevine::services
