// Writes the files of a development network. All functions block on the disk; kIo names the file.
#pragma once

#include <filesystem>
#include <string>

#include "app/dev/dev_layout.h"
#include "testnet/channel_config.h"
#include "testnet/network.h"

namespace grapevine::app {

// Writes a file with its folders, whole or not at all. A file that has this content already stays as it is.
base::Result<void> PutFile(const std::string& path, const std::string& content,
                           std::filesystem::perms mode = std::filesystem::perms{0644});

// Returns the organisations with their keys and certificates, which are the same at each start in one folder and
// different in every other. kInvalid if the folder has the files of another network, or of a peer.
base::Result<testnet::Network> MakeIdentities(const DevLayout& layout, const DevPlan& plan);

// Returns the channel of the plan, with the batch sizes and capabilities of Fabric's test network.
testnet::ChannelOptions DevChannel(const DevPlan& plan);

// Writes keys, certificates, connection profiles, each peer's core.yaml, and the builder of chaincodes.
base::Result<void> WriteNetworkFiles(const DevLayout& layout, const DevPlan& plan, const testnet::Network& identities);

}  // namespace grapevine::app
