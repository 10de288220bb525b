// What Docker streams: the output of containers, and the progress of pulls and builds. Internal to the library.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"

namespace grapevine::runtime {

// Cuts text that comes in pieces into lines.
class LineSplitter {
 public:
  using Line = std::function<void(std::string_view)>;                  // gets a line without its end
  static constexpr std::size_t kMaxLineBytes = std::size_t{64} << 10;  // longer lines are cut into several

  explicit LineSplitter(Line line) : line_(std::move(line)) {}
  void Add(base::ByteView piece);
  // Reports a last line that has no end.
  void Finish();

 private:
  Line line_;
  std::string pending_;
};

// Reads the output of a container without a terminal, in which frames of standard output and standard error alternate.
class ContainerOutput {
 public:
  explicit ContainerOutput(LineSplitter::Line line) : lines_(std::move(line)) {}
  void Add(base::ByteView piece);
  void Finish() { lines_.Finish(); }

 private:
  LineSplitter lines_;
  std::string header_;      // the part of a frame's header that has come
  std::size_t unread_ = 0;  // bytes that the current frame still has
};

// What the lines of a pull or a build have said. The status of both is 200, whether they fail or not.
struct DockerProgress {
  void Add(std::string_view line);

  std::string error;
  std::string last_image;  // the id of the newest image that a step of the build has made or used
};

}  // namespace grapevine::runtime
