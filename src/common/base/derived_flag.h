// A boolean setting whose default follows other settings. It is a plain value that may be copied to any thread.
#pragma once

namespace grapevine::base {

// Reads and is assigned like a bool, and remembers whether a value was assigned.
class DerivedFlag {
 public:
  constexpr DerivedFlag(bool value) : value_(value) {}

  // Returns a flag that has this value until one is assigned or derived.
  static constexpr DerivedFlag Unset(bool value) {
    DerivedFlag flag(value);
    flag.is_set_ = false;
    return flag;
  }

  constexpr operator bool() const { return value_; }
  constexpr bool is_set() const { return is_set_; }

  // Gives the flag this value, unless one was assigned.
  constexpr void Derive(bool value) {
    if (!is_set_) value_ = value;
  }

 private:
  bool value_;
  bool is_set_ = true;
};

}  // namespace grapevine::base
