// Tells commands that print continuously when to end.
#pragma once

#include <signal.h>

#include <array>
#include <ostream>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"

namespace grapevine::tools {

// Catches the first SIGINT or SIGTERM and a pipe that has no reader, so that they do not kill the process but are
// reported here. The second signal has its default effect, so that a stalled reader cannot hold the command up. One at
// a time in a process.
class OutputEnd {
 public:
  // `out` is what the command prints to.
  explicit OutputEnd(std::ostream& out);
  ~OutputEnd();
  OutputEnd(const OutputEnd&) = delete;
  OutputEnd& operator=(const OutputEnd&) = delete;

  // These descriptors are the arguments of AdminClient::EndWith.
  int stop() const { return stop_; }
  int output() const { return output_; }
  // Waits until the command is told to end (true), or `duration` has passed.
  bool Await(base::Duration duration) const;

  // Prints all of `text`, and returns when it has left the process; in a file, when it is durable. False if nobody
  // reads it.
  base::Result<bool> Print(base::ByteView text);

 private:
  std::ostream& out_;
  int stop_;
  std::array<struct sigaction, 3> before_{};  // the earlier actions of the three signals
  int output_ = -1;                           // standard output, if it is a pipe or socket
};

}  // namespace grapevine::tools
