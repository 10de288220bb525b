// Functions of the system chaincode cscc that are about the channels of the peer itself. Internal to the library.
#pragma once

#include <functional>
#include <string>

#include "base/result.h"
#include "services/queries/channel_control.h"

namespace grapevine::services {

struct ChannelChange {
  const char* function;
  // Null if it takes no argument: why the one that was given cannot be used.
  base::Result<void> (*check)(const std::string& argument);
  // What a refused client is told that it asked for: the channel, as far as it is known.
  std::string (*describe)(const std::string& argument);
  // `done` gets the payload of the response, or the text of a failure.
  void (*make)(ChannelControl& control, const std::string& argument,
               std::move_only_function<void(base::Result<std::string>)> done);
};

// Finds a function that only administrators of the peer's organisation may call. Returns null for other functions.
const ChannelChange* FindChannelChange(const std::string& function);

}  // namespace grapevine::services
