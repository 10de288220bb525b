#include "launching/docker/docker_output.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/ascii.h"

namespace grapevine::runtime {

void LineSplitter::Add(base::ByteView piece) {
  while (!piece.empty()) {
    const base::ByteView part = piece.substr(0, std::min(piece.find('\n'), kMaxLineBytes - pending_.size()));
    pending_ += part;
    piece.remove_prefix(part.size());
    if (piece.empty()) return;
    if (piece.front() == '\n') piece.remove_prefix(1);
    line_(std::exchange(pending_, {}));
  }
}

void LineSplitter::Finish() {
  if (!pending_.empty()) line_(std::exchange(pending_, {}));
}

// A header has the number of the stream, three zeros, and the frame's length in four big-endian bytes.
void ContainerOutput::Add(base::ByteView piece) {
  constexpr std::size_t kHeaderBytes = 8;
  while (!piece.empty()) {
    const base::ByteView part = piece.substr(0, unread_ > 0 ? unread_ : kHeaderBytes - header_.size());
    piece.remove_prefix(part.size());
    if (unread_ > 0) {
      unread_ -= part.size();
      lines_.Add(part);
    } else if (header_.append(part).size() == kHeaderBytes) {
      for (const char byte : header_.substr(4)) unread_ = unread_ << 8 | static_cast<unsigned char>(byte);
      header_.clear();
    }
  }
}

void DockerProgress::Add(std::string_view line) {
  using Pointer = nlohmann::json::json_pointer;
  const auto message = nlohmann::json::parse(line, nullptr, false);
  const auto text_at = [&](const char* path) {
    const bool is_there = message.contains(Pointer(path)) && message[Pointer(path)].is_string();
    return is_there ? std::string(base::Trim(message[Pointer(path)].get<std::string>())) : "";
  };
  for (const char* path : {"/errorDetail/message", "/error"}) {
    if (error.empty()) error = text_at(path);
  }
  // Docker writes "---> ID" after each step, and podman "--> ID".
  const std::string said = text_at("/stream");
  const std::size_t arrow = said.find("--> ");
  const std::string id = arrow <= 1 ? said.substr(arrow + 4) : "";
  if (!id.empty() && id.find_first_not_of("0123456789abcdef") == std::string::npos) last_image = id;
}

}  // namespace grapevine::runtime
