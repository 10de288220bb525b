// Compares the candidates for a name.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "project/decide/decisions.h"
#include "project/names.h"

namespace grapevine::tools::project {

std::vector<Candidate> AskedNames(const std::vector<NameCandidate>& candidates) {
  std::vector<Candidate> names;
  std::map<std::string, int> counts;
  for (const NameCandidate& one : candidates) {
    if (!one.is_weak && one.place.rank != Rank::kDistant && counts[one.value]++ == 0 && names.size() < kMaxFoundCount)
      names.push_back({one.place, one.value});
  }
  SortBy(names, [&](const Candidate& one) { return std::pair(IsSourceFile(one.place.file), -counts.at(one.value)); });
  return names;
}

bool IsMentioned(const std::vector<NameCandidate>& candidates, const std::string& name) {
  return std::ranges::any_of(
      candidates, [&](const NameCandidate& one) { return one.value == name && one.place.rank != Rank::kDistant; });
}

std::string ExplainName(const std::string& name, const std::vector<NameCandidate>& asked,
                        const std::vector<Candidate>& scripted, const std::set<std::string>& taken) {
  Words sources;
  Words others;
  std::set<std::string> seen = taken;
  std::set<std::string> files;
  const auto weigh = [&](const Candidate& one, bool is_weak) {
    if (one.place.rank == Rank::kDistant) return;
    // All files of the application are one source, and so are all calls of one script.
    if (one.value == name && files.insert(one.place.entry.empty() ? "" : one.place.file).second &&
        (one.place.entry.empty() || files.insert(">" + one.place.entry).second))
      sources.push_back(one.place.Text());
    if (!is_weak && !one.value.empty() && IsKnown(one.value) && seen.insert(one.value).second)
      others.push_back(one.value + " in " + one.place.Text());
  };
  for (const NameCandidate& one : asked) weigh(one, one.is_weak);
  for (const Candidate& one : scripted) weigh(one, false);
  if (sources.size() > 1) return fmt::format("{} and {} agree on the name.", sources[0], sources[1]);
  return (sources.empty() ? "GUESS: no file says the name. Write the one that the application uses."
                          : "GUESS: the name is that of " + sources[0] + ".") +
         (others.empty() ? "" : " Other candidates: " + SomeOf(others) + ".");
}

std::size_t Resemblance(const std::string& a, const std::string& b) {
  constexpr std::size_t kLeastShared = 4;
  std::string x = Folded(a.substr(0, kMaxPlainName));
  std::string y = Folded(b.substr(0, kMaxPlainName));
  if (x == y) return kMaxPlainName + 1;
  for (const char* usual : {"channel", "chaincode", "contract"}) {
    x = ReplaceAll(x, usual, "");
    y = ReplaceAll(y, usual, "");
  }
  if (x == y) return kMaxPlainName;
  std::size_t longest = 0;
  for (std::size_t at = 0; at < x.size(); ++at) {
    while (at + longest < x.size() && y.contains(x.substr(at, longest + 1))) ++longest;
  }
  return longest >= std::min({kLeastShared, x.size(), y.size()}) ? longest : 0;
}

void NoteUnmetNames(const Evidence& evidence, FoundNetwork& network) {
  Words unmet;
  for (const Candidate& one : AskedNames(evidence.application.channels)) {
    if (std::ranges::count(network.channels, one.value, &FoundChannel::name) == 0)
      unmet.push_back("the channel " + one.value + " in " + one.place.Text());
  }
  for (const Candidate& one : AskedNames(evidence.application.chaincodes)) {
    const auto is_it = [&](const FoundChaincode& chaincode) {
      return chaincode.is_started && chaincode.name == one.value;
    };
    if (std::ranges::none_of(network.chaincodes, is_it))
      unmet.push_back("the chaincode " + one.value + " in " + one.place.Text());
  }
  if (!unmet.empty())
    network.notes.push_back(
        fmt::format("TODO: add to `channels` or `chaincodes` what the application also names: {}.", SomeOf(unmet)));
  Words unread;
  for (const Candidate& one : evidence.application.unread_options) {
    if (one.place.rank != Rank::kDistant) AddOnce(unread, one.value + " in " + one.place.Text());
  }
  if (!unread.empty())
    network.notes.push_back(fmt::format("GAP: options outside of shell scripts are left out: {}.", SomeOf(unread)));
}

}  // namespace grapevine::tools::project
