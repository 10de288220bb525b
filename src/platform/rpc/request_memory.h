// The memory that requests take in one server, and each host's share of it. Internal to the library.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

namespace grapevine::rpc {

// A host may hold as much as it leaves free: never more than half, so that something is left for the next one. One
// executor.
class RequestMemory {
 public:
  // Every connection may hold this much, whatever others hold: small requests always get through.
  static constexpr std::size_t kGrantedBytes = 256UL << 10;

  explicit RequestMemory(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // What the streams of one connection hold. They share it, since they may outlive connection and server.
  class Account {
   public:
    Account(std::shared_ptr<RequestMemory> memory, std::string host)
        : memory_(std::move(memory)), host_(std::move(host)) {}

    // False: the host has its share, and nothing was taken.
    bool Take(std::size_t bytes) {
      const std::size_t more = Counted(held_ + bytes) - Counted(held_);
      if (more > 0 && !memory_->Take(host_, more)) return false;
      held_ += bytes;
      return true;
    }
    void GiveBack(std::size_t bytes) {
      const std::size_t less = Counted(held_) - Counted(held_ - bytes);
      if (less > 0) memory_->GiveBack(host_, less);
      held_ -= bytes;
    }

   private:
    static std::size_t Counted(std::size_t held) { return held - std::min(held, kGrantedBytes); }

    std::shared_ptr<RequestMemory> memory_;
    std::string host_;
    std::size_t held_ = 0;
  };

 private:
  bool Take(const std::string& host, std::size_t bytes) {
    const auto found = held_by_.find(host);
    const std::size_t own = (found == held_by_.end() ? 0 : found->second) + bytes;
    if (held_ + bytes + own > max_bytes_) return false;
    held_ += bytes;
    held_by_[host] = own;
    return true;
  }
  void GiveBack(const std::string& host, std::size_t bytes) {
    held_ -= bytes;
    const auto own = held_by_.find(host);
    own->second -= bytes;
    if (own->second == 0) held_by_.erase(own);
  }

  std::size_t max_bytes_;
  std::size_t held_ = 0;
  std::unordered_map<std::string, std::size_t> held_by_;
};

}  // namespace grapevine::rpc
