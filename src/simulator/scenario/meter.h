// Measures one side of a run. Attached to the stage before the start.
#pragma once

#include "scenario/figures.h"
#include "scenario/stage.h"

namespace grapevine::scenario {

class Meter : public StageObserver {
 public:
  // `stage` must outlive it.
  explicit Meter(const Stage& stage) : stage_(stage) {}

  // Figures count from here.
  virtual void Begin() {}
  // Every kLook of virtual time since.
  static constexpr base::Duration kLook = 100ms;
  virtual void Look() {}
  // The first look, and every tenth after it, is followed by this one, which may take more time.
  static constexpr std::size_t kLooksApart = 10;
  virtual void LookClosely() {}
  // Adds the figures as they are now.
  virtual void AddTo(Figures& figures) const = 0;

 protected:
  const Stage& stage_;
};

// The longest of several spans.
class Longest {
 public:
  void Take(base::Duration span, const std::string& where, bool is_open = false) {
    if (span <= base::Duration(figure_.value)) return;
    figure_ = {.value = span.count(), .is_open = is_open, .where = where};
  }
  const Figure& figure() const { return figure_; }

 private:
  Figure figure_;
};

}  // namespace grapevine::scenario
