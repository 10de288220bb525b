// Tells ThreadSanitizer where the code of LevelDB and RocksDB begins and ends. Other builds get no code from this file.
//
// The libraries are not instrumented. ThreadSanitizer sees their locks and their calls of memcpy and free, but not
// their atomics, so it would report races that do not exist. A suppression would also hide races in everything that
// they call back, and `called_from_lib` would hide the locks that protect these callbacks.
#pragma once

#include <utility>

#if defined(__SANITIZE_THREAD__)
#define GRAPEVINE_DETECTS_RACES
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define GRAPEVINE_DETECTS_RACES
#endif
#endif

#ifdef GRAPEVINE_DETECTS_RACES
// Despite their names, these functions also apply to writes.
extern "C" void AnnotateIgnoreReadsBegin(const char* file, int line);
extern "C" void AnnotateIgnoreReadsEnd(const char* file, int line);
#endif

namespace grapevine::runtime {

#ifdef GRAPEVINE_DETECTS_RACES
// Returns whether this thread's memory accesses were checked before. Its locks and atomics always count.
inline bool SetRaceDetection(bool is_on) {
  thread_local bool was_on = true;
  if (is_on != was_on) (is_on ? AnnotateIgnoreReadsEnd : AnnotateIgnoreReadsBegin)(__FILE__, __LINE__);
  return std::exchange(was_on, is_on);
}

template <bool kIsOn>
class RaceDetection {
 public:
  RaceDetection() : was_on_(SetRaceDetection(kIsOn)) {}
  ~RaceDetection() { SetRaceDetection(was_on_); }
  RaceDetection(const RaceDetection&) = delete;
  RaceDetection& operator=(const RaceDetection&) = delete;

 private:
  const bool was_on_;
};
#else
template <bool kIsOn>
class RaceDetection {
 public:
  [[gnu::always_inline]] RaceDetection() {}  // A defaulted constructor would cause warnings about unused variables.
};
#endif

// Marks a scope that uses only a library's objects and local variables. Every use of an open RocksDB needs one.
using LibraryCode = RaceDetection<false>;
// Marks a scope that is checked again. Every function that RocksDB calls back begins with one.
using OwnCode = RaceDetection<true>;

// Returns the result of `call`, which runs as LibraryCode.
template <typename Call>
auto InLibrary(const Call& call) {
  const LibraryCode library;
  return call();
}

// Makes `LibraryCall(pointer)->Method()` read the pointer with checks; the rest of that expression is LibraryCode.
template <typename Object>
class LibraryPointer {
 public:
  explicit LibraryPointer(Object& object) : object_(object) {}
  Object* operator->() const { return &object_; }

 private:
  Object& object_;
  [[maybe_unused]] LibraryCode library_;
};

template <typename Pointer>
auto LibraryCall(const Pointer& pointer) {
  return LibraryPointer(*pointer);
}

}  // namespace grapevine::runtime
