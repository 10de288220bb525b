#include "dev/dev_world.h"

#include <memory>
#include <utility>

#include "client/printable.h"

namespace grapevine::tools {

namespace {

struct WaitingNotes {
  base::Executor& executor;
  std::function<void()> note;
  base::Handle timer;

  void NoteAfter(base::Duration delay) {
    timer = executor.After(delay, [this] {
      note();
      NoteAfter(kNextWaitingNote);
    });
  }
};

}  // namespace

void DevWorld::Say(const std::string& line) const { terminal << Printable(line) << '\n' << std::flush; }

base::Handle NoteWhileWaiting(base::Executor& executor, std::function<void()> note) {
  const auto notes = std::make_shared<WaitingNotes>(WaitingNotes{executor, std::move(note), {}});
  notes->NoteAfter(kFirstWaitingNote);
  return base::Handle([notes] { notes->timer.Reset(); });
}

}  // namespace grapevine::tools
