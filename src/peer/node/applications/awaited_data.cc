#include "node/applications/awaited_data.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <vector>

namespace grapevine::node {

namespace {

// Gossip remembers dead members for a while. Of others, only the PKI-ID is known.
std::vector<std::string> NameHolders(const privatestore::MissingSet& set, channel::GossipService& gossip) {
  std::vector<std::string> names;
  for (const wire::PkiId& endorser : set.endorsers) {
    const auto member = gossip.membership().Lookup(endorser);
    const bool has_name = member && !member->peer.remote().endpoint.empty();
    names.push_back(has_name ? member->peer.remote().endpoint : endorser.ToHex());
  }
  return names;
}

}  // namespace

std::string DescribeAwaitedData(const privatedata::PrivateData& data, const committer::Committer* committer,
                                channel::GossipService& gossip, base::SteadyTime now) {
  const privatestore::MissingSet* const set = data.FindAwaited();
  if (set == nullptr) return {};
  const auto seconds_until = [now](base::SteadyTime time) {
    return std::chrono::ceil<std::chrono::seconds>(std::max(time, now) - now).count();
  };
  std::string text = fmt::format("block {}, transaction {}, chaincode {}, collection {}", set->place.block,
                                 set->place.transaction, set->place.chaincode, set->place.collection);
  if (!set->endorsers.empty()) text += fmt::format(", endorsed by {}", fmt::join(NameHolders(*set, gossip), " and "));
  const auto end = committer == nullptr ? std::nullopt : committer->FindWaitEnd();
  if (!end) return text;
  text += fmt::format("; the wait ends in {} s", seconds_until(*end));
  if (const auto limit = data.FindProlongedLimit(); limit > end) {
    text +=
        fmt::format(", or in up to {} s if unreachable peers go on endorsing; see `grapevine privatedata accept-loss`",
                    seconds_until(*limit));
  }
  return text;
}

}  // namespace grapevine::node
