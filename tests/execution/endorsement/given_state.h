// A state that a test has written down.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "committer/empty_state.h"
#include "committer/state_view.h"

namespace grapevine::endorsement::testing {

// Of one chaincode with one collection.
class GivenState final : public committer::testing::EmptyState {
 public:
  std::map<std::string, state::StoredValue, std::less<>> values;
  std::map<std::string, std::string, std::less<>> private_values;
  mutable std::vector<std::size_t> scans;  // how many rows each call of Scan has visited

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView, base::ByteView key) const override {
    const auto found = values.find(key);
    return found == values.end() ? std::nullopt : std::optional(found->second);
  }
  base::Result<void> Scan(base::ByteView, base::ByteView start, base::ByteView end,
                          const std::function<bool(base::ByteView, const state::StoredValue&)>& visit) const override {
    scans.push_back(0);
    return Visit(values, start, end, [&](base::ByteView key, const state::StoredValue& value) {
      ++scans.back();
      return visit(key, value);
    });
  }
  base::Result<std::optional<committer::PrivateValue>> ReadPrivate(base::ByteView, base::ByteView,
                                                                   base::ByteView key) const override {
    const auto found = private_values.find(key);
    return found == private_values.end()
               ? std::nullopt
               : std::optional(committer::PrivateValue{.value = found->second, .version = {}});
  }
  base::Result<void> ScanPrivate(base::ByteView, base::ByteView, base::ByteView start, base::ByteView end,
                                 const std::function<bool(base::ByteView, base::ByteView)>& visit) const override {
    return Visit(private_values, start, end, visit);
  }

 private:
  template <typename Values, typename Visitor>
  static base::Result<void> Visit(const Values& values, base::ByteView start, base::ByteView end,
                                  const Visitor& visit) {
    for (auto at = values.lower_bound(start); at != values.end() && (end.empty() || at->first < end); ++at) {
      if (!visit(at->first, at->second)) break;
    }
    return {};
  }
};

}  // namespace grapevine::endorsement::testing
