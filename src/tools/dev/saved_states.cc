#include "dev/saved_states.h"

#include <fcntl.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "dev/dev_files.h"
#include "dev/stored_plan.h"
#include "os/read_file.h"
#include "os/remove_folder.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxStateName = 200;
constexpr char kStatePlan[] = "/network.json";

// Tables of the databases and files of a snapshot never change, so that states can share them.
bool IsImmutable(const std::filesystem::path& file) {
  return file.extension() == ".ldb" || file.extension() == ".sst" ||
         file.parent_path().filename() == "grapevine_snapshot";
}

// A folder that is not there gives an empty one.
Result<void> CopyTree(const std::filesystem::path& from, const std::filesystem::path& to) {
  std::error_code error;
  std::filesystem::create_directories(to, error);
  if (error) return Fail(ErrorCode::kIo, "cannot make '{}': {}", to.string(), error.message());
  const auto entries = runtime::ListFolder(from);
  if (!entries) return entries.error().code == ErrorCode::kNotFound ? Result<void>() : std::unexpected(entries.error());
  for (const std::filesystem::path entry : *entries) {
    const std::filesystem::path target = to / entry.filename();
    if (std::filesystem::is_directory(entry, error)) {
      GRAPEVINE_TRY(CopyTree(entry, target));
      continue;
    }
    if (IsImmutable(entry)) std::filesystem::create_hard_link(entry, target, error);
    if (!IsImmutable(entry) || error) std::filesystem::copy_file(entry, target, error);
    if (error) return Fail(ErrorCode::kIo, "cannot write '{}': {}", target.string(), error.message());
  }
  return {};
}

Result<void> MoveFolder(const std::string& from, const std::string& to) {
  if (std::rename(from.c_str(), to.c_str()) == 0) return {};
  return Fail(ErrorCode::kIo, "cannot move '{}' to '{}': {}", from, to, std::strerror(errno));
}

}  // namespace

Result<void> SavedStates::CheckName(const std::string& name) {
  const auto is_allowed = [](unsigned char letter) { return letter != '/' && !std::iscntrl(letter); };
  if (!name.empty() && name.size() <= kMaxStateName && name[0] != '.' && std::ranges::all_of(name, is_allowed))
    return {};
  return Fail(ErrorCode::kInvalid, "the name of a state has 1 to {} characters, no slash, and no dot in front",
              kMaxStateName);
}

std::vector<std::string> SavedStates::Parts() const {
  const std::size_t prefix = layout_.nodes().size() + 1;
  std::vector<std::string> parts = {plan_.orderer().name + "/data", layout_.authorities().substr(prefix),
                                    layout_.definitions().substr(prefix)};
  for (const DevNode& peer : plan_.peers) {
    parts.push_back(peer.name + "/data/ledgersData");
    parts.push_back(peer.name + "/data/grapevine/private_data");
  }
  return parts;
}

// The folder `to` appears whole. What was there before is replaced in one step where the file system can do that.
Result<void> SavedStates::Copy(const std::string& from, const std::string& to) const {
  const std::string draft = layout_.states() + "/.draft";
  Result<void> done = runtime::RemoveFolder(draft);
  for (const std::string& part : Parts()) {
    if (done) done = CopyTree(from + "/" + part, draft + "/" + part);
  }
  if (done) done = PutFile(draft + kStatePlan, PlanText(plan_));
  if (done && renameat2(AT_FDCWD, draft.c_str(), AT_FDCWD, to.c_str(), RENAME_EXCHANGE) != 0) {
    done = runtime::RemoveFolder(to);
    if (done) done = MoveFolder(draft, to);
  }
  static_cast<void>(runtime::RemoveFolder(draft));  // the next copy tries again
  return done;
}

Result<void> SavedStates::Save(const std::string& name) const {
  return Copy(layout_.nodes(), layout_.states() + "/" + name);
}

Result<void> SavedStates::PrepareRestore(const std::string& name) const {
  const std::string state = layout_.states() + "/" + name;
  const auto plan = runtime::ReadTextFile(state + kStatePlan, "a saved state");
  if (!plan && plan.error().code == ErrorCode::kNotFound) {
    std::vector<std::string> names;
    for (const std::filesystem::path other :
         runtime::ListFolder(layout_.states()).value_or(std::vector<std::string>())) {
      if (CheckName(other.filename())) names.push_back(other.filename());
    }
    if (names.empty()) return Fail(ErrorCode::kNotFound, "no state is saved: `grapevine dev save {}` saves one", name);
    return Fail(ErrorCode::kNotFound, "no state '{}' is saved, but {}", name, fmt::join(names, ", "));
  }
  if (!plan) return std::unexpected(plan.error());
  const auto saved = ParsePlan(*plan);
  if (const std::string difference = saved ? FindDifference(*saved, plan_) : "they cannot be read";
      !difference.empty()) {
    return Fail(ErrorCode::kInvalid,
                "the state '{}' is of a network with other settings ({}): start the network with --fresh and the "
                "settings in '{}{}'",
                name, difference, state, kStatePlan);
  }
  return Copy(state, prepared());
}

// A part that is no longer among the prepared ones has been moved before.
Result<void> SavedStates::FinishRestore() const {
  for (const std::string& part : Parts()) {
    const std::string from = prepared() + "/" + part;
    const std::string to = layout_.nodes() + "/" + part;
    std::error_code error;
    if (!std::filesystem::exists(from, error)) continue;
    GRAPEVINE_TRY(runtime::RemoveFolder(to));
    if (std::filesystem::is_empty(from, error)) continue;
    GRAPEVINE_TRY(MoveFolder(from, to));
  }
  return runtime::RemoveFolder(prepared());
}

}  // namespace grapevine::tools
