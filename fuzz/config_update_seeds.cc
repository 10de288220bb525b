// config_update_seeds FOLDER: writes updates that the channel of config_update_fuzz accepts.
#include <fstream>
#include <string>

#include "ordering_channel.h"

namespace {

void RaiseVersions(common::ConfigGroup& group) {
  group.set_version(group.version() + 1);
  for (auto& [name, child] : *group.mutable_groups()) RaiseVersions(child);
  for (auto& [name, value] : *group.mutable_values()) value.set_version(value.version() + 1);
  for (auto& [name, policy] : *group.mutable_policies()) policy.set_version(policy.version() + 1);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const grapevine::fuzz::OrderingChannel channel;
  const common::ConfigGroup& current = channel.rules->tree.channel_group();
  for (const std::string name : {"Orderer", "Application", "everything"}) {
    common::ConfigUpdate update;
    update.set_channel_id("mychannel");
    *update.mutable_write_set() = current;
    if (current.groups().contains(name)) {
      *update.mutable_read_set() = current;
      RaiseVersions(update.mutable_write_set()->mutable_groups()->at(name));
    } else {
      RaiseVersions(*update.mutable_write_set());
    }
    std::ofstream file(argv[1] + ("/" + name), std::ios::binary);
    if (!(file << update.SerializeAsString())) return 1;
  }
  return 0;
}
