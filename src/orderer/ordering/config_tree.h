// Reads groups and values of a configuration. Pure functions.
#pragma once

#include <string>

#include "common/configtx.pb.h"

namespace grapevine::ordering {

inline constexpr char kOrdererGroup[] = "Orderer";
inline constexpr char kApplicationGroup[] = "Application";
inline constexpr char kCapabilitiesValue[] = "Capabilities";
inline constexpr char kConsensusTypeValue[] = "ConsensusType";
inline constexpr char kRaftType[] = "etcdraft";

// Returns an empty group if there is no such child.
inline const ::common::ConfigGroup& ChildOf(const ::common::ConfigGroup& group, const std::string& name) {
  const auto found = group.groups().find(name);
  return found == group.groups().end() ? ::common::ConfigGroup::default_instance() : found->second;
}

// Returns an empty message if the value is missing or does not decode.
template <typename Proto>
Proto ValueOf(const ::common::ConfigGroup& group, const std::string& key) {
  Proto message;
  const auto found = group.values().find(key);
  if (found != group.values().end() && !message.ParseFromString(found->second.value())) message.Clear();
  return message;
}

}  // namespace grapevine::ordering
