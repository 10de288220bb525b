// Reads a fuzzer's input as a series of decisions. After its end, all are zero.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace grapevine::fuzz {

class Choices {
 public:
  Choices(const std::uint8_t* data, std::size_t size) : data_(data), size_(size) {}

  bool empty() const { return at_ == size_; }
  std::uint8_t Byte() { return at_ < size_ ? data_[at_++] : 0; }
  std::size_t Below(std::size_t bound) { return Byte() % bound; }
  // Returns a number near zero, near the maximum or near `now`.
  std::uint64_t Number(std::uint64_t now) {
    switch (Below(4)) {
      case 0:
        return Byte();
      case 1:
        return UINT64_MAX - Byte();
      case 2:
        return now + Byte();
      default:
        return now - Byte();
    }
  }
  std::string Text() {
    std::string text(Below(40), '\0');
    for (char& c : text) c = static_cast<char>(Byte());
    return text;
  }

 private:
  const std::uint8_t* data_;
  std::size_t size_;
  std::size_t at_ = 0;
};

}  // namespace grapevine::fuzz
