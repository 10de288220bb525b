// The saved states of a development network: copies of the ledgers and private data of all its nodes.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "dev/dev_layout.h"

namespace grapevine::tools {

// All methods block on the disk. A kill at any moment loses no saved state, and leaves the nodes in one state.
class SavedStates {
 public:
  SavedStates(DevLayout layout, DevPlan plan) : layout_(std::move(layout)), plan_(std::move(plan)) {}

  // kInvalid unless the name can be that of a state.
  static base::Result<void> CheckName(const std::string& name);

  // Copies the nodes' data, and replaces an earlier state of this name. Precondition: all ledgers are closed.
  base::Result<void> Save(const std::string& name) const;
  // Copies a state beside the nodes' data, which may be in use and stay as they are. kNotFound lists the saved states.
  base::Result<void> PrepareRestore(const std::string& name) const;
  // Puts what was prepared in the place of the nodes' data; does nothing if nothing is prepared. A start calls it, too,
  // for a restore that was interrupted. Precondition: all ledgers are closed.
  base::Result<void> FinishRestore() const;

 private:
  // Returns the folders that a state consists of, relative to the nodes' folder.
  std::vector<std::string> Parts() const;
  base::Result<void> Copy(const std::string& from, const std::string& to) const;
  std::string prepared() const { return layout_.nodes() + "/restored"; }

  const DevLayout layout_;
  const DevPlan plan_;
};

}  // namespace grapevine::tools
