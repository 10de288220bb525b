// Lets a development network begin with the state that a peer's blocks give (docs/develop/forking.md). It reaches the
// real network only through RemoteBlocks and ListPeerChannels, which send nothing but reads.
#pragma once

#include <future>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "dev/dev_setup.h"
#include "dev/dev_world.h"

namespace grapevine::tools {

class ForkedState;
struct RemoteBlock;

// Serves the first start of a fork, which calls the methods in their order here. They block while they run the loop of
// the waiter, which must outlive the object, as must the world. Destroying it removes the fork's working folder.
class ForkSource {
 public:
  explicit ForkSource(Waiter& waiter);
  ~ForkSource();
  ForkSource(const ForkSource&) = delete;
  ForkSource& operator=(const ForkSource&) = delete;

  // Connects, and returns the plan that fits the channel as it was after the wished block. `planned` are the channels
  // of the project's file. kNotFound if the peer lacks one of the blocks up to that one.
  base::Result<DevPlan> Plan(const ForkWishes& wishes, const std::vector<DevChannel>& planned);
  // Reads the blocks into snapshot(), shows its progress, and disconnects. It writes only below ForkFolder.
  base::Result<void> Fetch(const DevWorld& world);
  std::string snapshot() const;
  // Adds the private values that `organization` may have to the store of a stopped peer, for its local `channel`.
  base::Result<void> CopyPrivateData(const std::string& organization, const std::string& channel,
                                     base::KeyValueIndex& store) const;

 private:
  base::Result<void> ReadBlocks(const DevWorld& world);
  base::Result<void> AwaitApplied();
  base::Result<void> WriteSnapshot(const DevWorld& world);

  Waiter& waiter_;
  DevFork fork_;
  base::Handle folder_;  // It removes the working folder, after the workers and the state have ended.
  std::unique_ptr<ForkedState> state_;
  std::future<base::Result<void>> applied_;  // It is valid until the outcome of the last job is taken.
  std::stop_source stop_;
  runtime::WorkerPool workers_;
  base::Handle job_;
  std::unique_ptr<PeerClient> peer_;
};

inline std::string ForkFolder(const DevLayout& layout) { return layout.own() + "/fork"; }

// Returns "a fork of channel ...", with the block, the peer, and whether it has private values.
std::string DescribeFork(const DevFork& fork);
// Tells the developer what the network, whose plan must have a fork, is a copy of.
void GreetFork(const DevWorld& world, bool is_continued);

}  // namespace grapevine::tools
