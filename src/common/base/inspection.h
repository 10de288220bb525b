// Lets tests and simulations look inside state machines. A running peer has no inspector, so it evaluates no invariant,
// and no input can end it through one.
#pragma once

#include <cstddef>
#include <utility>

namespace grapevine::base {

// Receives the reports of the thread that has constructed it, while it lives. Inspectors nest like local variables, and
// only the innermost one is told.
class Inspector {
 public:
  Inspector() : outer_(std::exchange(current_, this)) {}
  Inspector(const Inspector&) = delete;
  Inspector& operator=(const Inspector&) = delete;
  virtual ~Inspector() { current_ = outer_; }

  // Returns this thread's inspector, or null.
  static Inspector* Current() { return current_; }

  virtual void OnViolation(const char* condition, const char* file, int line) = 0;
  virtual void OnRecovery(const char* /*name*/) {}
  virtual void OnHeld(const void* /*owner*/, const char* /*what*/, std::size_t /*amount*/) {}

 private:
  static inline thread_local Inspector* current_ = nullptr;
  Inspector* outer_;
};

// Reports that a recovery path has been taken. `name` is a string literal.
inline void MarkRecovery(const char* name) {
  if (Inspector* inspector = Inspector::Current()) inspector->OnRecovery(name);
}

// Reports how much of a bound `owner` holds, which must become 0 when the peer is idle. Call it after each change, and
// with 0 from the destructor. `what` is a string literal.
inline void ReportHeld(const void* owner, const char* what, std::size_t amount) {
  if (Inspector* inspector = Inspector::Current()) inspector->OnHeld(owner, what, amount);
}

}  // namespace grapevine::base

// Reports a condition that is false, and continues. The condition must have no side effects.
#define GRAPEVINE_INVARIANT(...)                                       \
  (::grapevine::base::Inspector::Current() == nullptr || (__VA_ARGS__) \
       ? void()                                                        \
       : ::grapevine::base::Inspector::Current()->OnViolation(#__VA_ARGS__, __FILE__, __LINE__))
