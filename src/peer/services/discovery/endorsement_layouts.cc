#include "services/discovery/endorsement_layouts.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

#include "msp/signature_rules.h"

namespace grapevine::services {

namespace {

using msp::SignatureRule;
using Layouts = std::vector<Layout>;

bool IsSmaller(const Layout& a, const Layout& b) { return a.size() != b.size() ? a.size() < b.size() : a < b; }

void RemoveDuplicates(Layouts& layouts) {
  std::ranges::sort(layouts, IsSmaller);
  const auto rest = std::ranges::unique(layouts);
  layouts.erase(rest.begin(), rest.end());
}

class LayoutFinder {
 public:
  LayoutFinder(EndorserGroups& groups, const LayoutLimits& limits, base::Random random)
      : groups_(groups), limits_(limits), random_(random) {}

  Layouts Satisfying(const msp::SignatureRules& policy);
  // `a` and `b` together.
  Layouts Both(Layouts a, Layouts b);

 private:
  Layouts SignedBy(const std::string& principal);
  Layouts Choose(std::vector<Layouts> rules, std::size_t needed);
  void AddSums(Layouts a, Layouts b, Layouts& sums);
  Layout Union(const Layout& a, const Layout& b) const;
  bool CanBeFilled(const Layout& layout) const;
  // Endorsements by members of the group.
  std::size_t CountWithin(const Layout& layout, EndorserGroups::Group group) const;
  void LeaveOut(std::vector<Layouts>& rules, std::size_t needed);
  void Shorten(Layouts& a, Layouts& b);
  void Shorten(Layouts& layouts, std::size_t size);

  EndorserGroups& groups_;
  const LayoutLimits& limits_;
  base::Random random_;
};

Layouts LayoutFinder::Satisfying(const msp::SignatureRules& policy) {
  if (policy.rules.size() > limits_.max_rules) return {};
  std::vector<Layouts> found(policy.rules.size());
  for (std::size_t i = found.size(); i-- > 0;) {  // a rule refers only to later ones
    const SignatureRule& rule = policy.rules[i];
    if (rule.kind == SignatureRule::Kind::kSignedBy) {
      found[i] = SignedBy(policy.principals[static_cast<std::size_t>(rule.number)]);
      continue;
    }
    std::vector<Layouts> rules;
    for (const std::uint32_t below : rule.rules) {
      if (!found[below].empty()) rules.push_back(std::move(found[below]));
    }
    found[i] = Choose(std::move(rules), static_cast<std::size_t>(std::max(rule.number, 0)));
  }
  return std::move(found.front());
}

Layouts LayoutFinder::SignedBy(const std::string& principal) {
  const auto group = groups_.Find(principal);
  return group ? Layouts{{*group}} : Layouts{};
}

// All ways to satisfy `needed` of the rules, each with signers of its own.
Layouts LayoutFinder::Choose(std::vector<Layouts> rules, std::size_t needed) {
  if (needed > rules.size() || needed > groups_.endorsers()) return {};
  LeaveOut(rules, needed);
  std::vector<Layouts> chosen(needed + 1);  // by how many of the rules so far they satisfy
  chosen.front().emplace_back();
  for (std::size_t i = 0; i < rules.size(); ++i) {
    const std::size_t left = rules.size() - i - 1;
    for (std::size_t count = std::min(i + 1, needed); count > 0 && count + left >= needed; --count) {
      AddSums(chosen[count - 1], rules[i], chosen[count]);
    }
  }
  return std::move(chosen.back());
}

void LayoutFinder::AddSums(Layouts a, Layouts b, Layouts& sums) {
  Shorten(a, b);
  for (const Layout& one : a) {
    for (const Layout& other : b) {
      Layout sum;
      sum.reserve(one.size() + other.size());
      std::ranges::merge(one, other, std::back_inserter(sum));
      if (CanBeFilled(sum)) sums.push_back(std::move(sum));
    }
  }
  RemoveDuplicates(sums);
  Shorten(sums, limits_.max_layouts);
}

// Whether different endorsers can fill all places of the layout.
bool LayoutFinder::CanBeFilled(const Layout& layout) const {
  return layout.size() <= groups_.endorsers() && std::ranges::all_of(layout, [&](EndorserGroups::Group group) {
           return CountWithin(layout, group) <= groups_[group].size();
         });
}

std::size_t LayoutFinder::CountWithin(const Layout& layout, EndorserGroups::Group group) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(layout, [&](EndorserGroups::Group other) { return groups_.IsWithin(other, group); }));
}

Layouts LayoutFinder::Both(Layouts a, Layouts b) {
  Shorten(a, b);
  Layouts both;
  for (const Layout& one : a) {
    for (const Layout& other : b) both.push_back(Union(one, other));
  }
  return both;
}

// Merges two layouts: each group, from the narrowest to the widest, gets as many endorsements as the more demanding
// layout needs.
Layout LayoutFinder::Union(const Layout& a, const Layout& b) const {
  Layout groups;
  std::ranges::set_union(a, b, std::back_inserter(groups));
  std::ranges::sort(groups, {}, [&](EndorserGroups::Group group) { return groups_[group].size(); });
  Layout both;
  for (const EndorserGroups::Group group : groups) {
    const std::size_t needed = std::max(CountWithin(a, group), CountWithin(b, group));
    const std::size_t present = CountWithin(both, group);
    if (present < needed) both.insert(both.end(), needed - present, group);
  }
  std::ranges::sort(both);
  return both;
}

// All combinations of fewer rules serve better than some of all: an endorser that fails can be replaced.
void LayoutFinder::LeaveOut(std::vector<Layouts>& rules, std::size_t needed) {
  std::size_t kept = needed;
  std::size_t combinations = 1;
  while (kept < rules.size()) {
    combinations = combinations * (kept + 1) / (kept + 1 - needed);
    if (combinations > limits_.max_layouts) break;
    ++kept;
  }
  if (kept == rules.size()) return;
  random_.Shuffle(rules);
  rules.resize(kept);
}

// Shortens both lists until they have no more pairs than the limit of layouts.
void LayoutFinder::Shorten(Layouts& a, Layouts& b) {
  if (a.empty() || b.empty()) return;
  const auto root = static_cast<std::size_t>(std::sqrt(static_cast<double>(limits_.max_layouts)));
  Shorten(a, limits_.max_layouts / std::min(b.size(), root));
  Shorten(b, limits_.max_layouts / a.size());
}

void LayoutFinder::Shorten(Layouts& layouts, std::size_t size) {
  if (layouts.size() <= size) return;
  random_.Shuffle(layouts);
  layouts.resize(size);
}

// Keeps only the minimal layouts: endorsers that satisfy a layout also satisfy any that it contains. The empty layout
// of a rule "0 out of" replaces no other, because a transaction needs some endorsement.
Layouts Smallest(Layouts layouts) {
  RemoveDuplicates(layouts);
  Layouts kept;
  std::size_t smaller = 0;  // so many of those kept have fewer endorsements than the one at hand
  for (Layout& layout : layouts) {
    if (!kept.empty() && kept.back().size() < layout.size()) smaller = kept.size();
    const bool is_needless =
        std::any_of(kept.begin(), kept.begin() + static_cast<std::ptrdiff_t>(smaller),
                    [&](const Layout& other) { return !other.empty() && std::ranges::includes(layout, other); });
    if (!is_needless) kept.push_back(std::move(layout));
  }
  return kept;
}

}  // namespace

std::vector<Layout> FindLayouts(const std::vector<msp::PolicyPtr>& policies, EndorserGroups& groups,
                                const LayoutLimits& limits, base::Random random) {
  LayoutFinder finder(groups, limits, random);
  Layouts all;
  for (const msp::PolicyPtr& policy : policies) {
    Layouts layouts = finder.Satisfying(msp::RulesOf(*policy));
    all = Smallest(policy == policies.front() ? std::move(layouts) : finder.Both(std::move(all), std::move(layouts)));
  }
  std::erase(all, Layout{});  // a transaction without any endorsement is none
  return all;
}

}  // namespace grapevine::services
