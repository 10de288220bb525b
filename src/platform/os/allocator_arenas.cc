#include "os/allocator_arenas.h"

#include <map>
#include <mutex>

// jemalloc defines this; it is null in programs with another allocator.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size, void* new_value,
                                     std::size_t new_size);

namespace grapevine::runtime {
namespace {

// It is never destroyed, because a thread may start while the process exits.
struct AddedArenas {
  std::mutex mutex;  // guards the members below
  std::size_t threads = 0;
  std::map<std::size_t, unsigned> by_turn;
};

bool ReadAllocatorNumber(const char* name, unsigned& value) {
  std::size_t size = sizeof(value);
  return mallctl(name, &value, &size, nullptr, 0) == 0;
}

}  // namespace

// The number of automatic arenas is fixed before the program can read its configuration.
void JoinAllocatorArena(std::size_t processors) {
  const std::size_t wanted = processors / 2;
  unsigned automatic = 0;
  if (mallctl == nullptr || !ReadAllocatorNumber("opt.narenas", automatic) || wanted <= automatic) return;
  static auto* const kAdded = new AddedArenas();
  const std::scoped_lock lock(kAdded->mutex);
  const std::size_t turn = kAdded->threads++ % wanted;
  if (turn < automatic) return;
  if (unsigned created = 0; !kAdded->by_turn.contains(turn)) {
    if (!ReadAllocatorNumber("arenas.create", created)) return;
    kAdded->by_turn[turn] = created;
  }
  mallctl("thread.arena", nullptr, nullptr, &kAdded->by_turn[turn], sizeof(unsigned));
}

}  // namespace grapevine::runtime
