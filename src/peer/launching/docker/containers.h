// The containers of a peer, from their creation to their removal. Internal to the library.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/environment.h"
#include "launching/docker/docker_client.h"
#include "launching/docker/docker_output.h"

namespace grapevine::runtime {

struct ContainerPlan {
  std::string name;
  std::string settings;  // the JSON that creates it
  base::Bytes archive;   // is unpacked in `folder` before the start, unless it is empty
  std::string folder;
  LineSplitter::Line said = {};  // gets all that the container prints; null: nobody listens
};

// One executor. Destroying it leaves the containers where they are, as a crash does.
class Containers {
 public:
  // Gets the exit status, or the reason why the container did not start or why its end cannot be awaited.
  using Ended = std::move_only_function<void(base::Result<int>)>;

  // `client` must outlive it.
  Containers(const base::Environment& environment, DockerClient& client);
  ~Containers();

  // Creates and starts a container, in the place of any other of its name. `ended` runs once, as an event of its own.
  // Destroying the handle removes the container, running or not; if Docker is away, that happens when it is back.
  base::Handle Run(ContainerPlan plan, Ended ended);
  // Removes the containers with this label (NAME=VALUE) that an earlier process has left. The call does nothing while
  // Docker is being asked for their list, or once it has given it.
  void RemoveLeftovers(const std::string& label);
  // Passes the last lines of a container's output to `read`, or why Docker does not give them.
  base::Handle ReadLastLines(const std::string& name, std::move_only_function<void(std::string)> read);

  // Returns whether Docker is being asked to do anything with a container.
  bool is_busy() const;
  // Runs `idle` once, as an event of its own, when that is no longer so. One observer.
  void WhenIdle(base::Task idle) { idle_ = std::move(idle); }

 private:
  class Slot;

  Slot& SlotOf(const std::string& name);
  void CheckIdle();

  base::Environment environment_;
  DockerClient& client_;
  std::map<std::string, std::unique_ptr<Slot>> slots_;  // by the container's name
  base::Task idle_;
  bool needs_listing_ = true;
  base::Handle listing_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::runtime
