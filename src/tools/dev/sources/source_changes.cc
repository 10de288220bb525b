#include "dev/sources/source_changes.h"

#include <algorithm>
#include <array>
#include <utility>

namespace grapevine::tools {

// A wrong guess here costs one more build. The opposite one would leave old code running. So it guesses only
// before the first edit, and when builds keep starting themselves.
bool SourceChanges::MayBeOutput(const std::string& path) const {
  if (builds_since_edit_ < kBuildsUntilOutput) return false;
  constexpr std::array kCompiled = {".go", ".java", ".kt", ".ts"};
  const bool is_compiled = std::ranges::any_of(kCompiled, [&](const char* ending) { return path.ends_with(ending); });
  return !ever_edited_.contains(path) && (!is_compiled || path.ends_with(".d.ts"));
}

void SourceChanges::Written(const SourceWrite& write) {
  const std::string& path = write.path;
  const auto note = [&](Originals& originals) {
    const auto original = originals.try_emplace(path, write.before).first;
    if (original->second == write.after) originals.erase(original);
  };
  note(changed_);
  if (is_building_ && (!write.is_input || outputs_.contains(path))) return;
  note(edited_);
  if (is_building_) {
    // Editors seldom save a file without a change, or a new one, just while a build runs.
    if ((!edited_.contains(path) || !edited_.at(path)) && MayBeOutput(path)) new_outputs_.insert(path);
  } else if (write.before != write.after) {
    builds_since_edit_ = 0;
    ever_edited_.insert(path);
    if (!write.after) ever_edited_.erase(path);
    outputs_.erase(path);
    suspects_.erase(path);
  }
}

void SourceChanges::ForgetSkipped(const SourceList& list) {
  const auto is_skipped = [&](const Originals::value_type& change) {
    const std::string path = change.first + "/";
    const auto has_it = [&](const std::string& skipped) { return path.starts_with(skipped + "/"); };
    return !list.files.contains(change.first) && !list.used.contains(change.first) &&
           std::ranges::any_of(list.skipped, has_it);
  };
  std::erase_if(edited_, is_skipped);
  std::erase_if(changed_, is_skipped);
}

std::set<std::string> SourceChanges::BeginBuild() {
  is_building_ = true;
  ++builds_since_edit_;
  std::set<std::string> paths;
  for (const auto& [path, unused] : std::exchange(edited_, {})) paths.insert(path);
  return paths;
}

std::vector<std::string> SourceChanges::EndBuild() {
  is_building_ = false;
  std::vector<std::string> restless;
  std::map<std::string, int> suspects;
  for (const auto& [path, original] : std::exchange(edited_, {})) {
    if (!original && MayBeOutput(path)) continue;
    new_outputs_.erase(path);
    const bool is_edited = ever_edited_.contains(path) || path.ends_with(".go");
    if (suspects_[path] + 1 < (is_edited ? kBuildsUntilEditedIsOutput : kBuildsUntilOutput)) {
      suspects[path] = suspects_[path] + 1;
      edited_[path] = original;
    } else {
      outputs_.insert(path);
      restless.push_back(path);
    }
  }
  suspects_ = std::move(suspects);
  outputs_.merge(std::exchange(new_outputs_, {}));
  return restless;
}

std::set<std::string> SourceChanges::TakeChanged() {
  std::set<std::string> paths;
  for (const auto& [path, unused] : std::exchange(changed_, {})) paths.insert(path);
  return paths;
}

}  // namespace grapevine::tools
