#include "dev/plan_corrections.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "datafolder/data_folder.h"
#include "dev/calls/remedies.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools {
namespace {

std::string QuotedAfter(std::string_view text, std::string_view before) {
  const std::size_t start = text.find(before);
  if (start == std::string_view::npos) return {};
  text.remove_prefix(start + before.size());
  return std::string(text.substr(0, text.find('\'')));
}

// Counts the pairs of letters that two names share.
std::size_t NameLikeness(const std::string& a, const std::string& b) {
  std::size_t shared = 0;
  for (std::size_t i = 0; i + 1 < a.size(); ++i) shared += b.contains(a.substr(i, 2)) ? 1U : 0U;
  return shared;
}

std::string CorrectChannel(const DevPlan& plan, const std::string& name) {
  if (!datafolder::IsChannelName(name)) return {};
  if (const auto known = std::ranges::find(plan.channels, name, &DevChannel::name); known != plan.channels.end()) {
    return fmt::format(
        "{}: add the peer that is called to the `peers` of {}, or its organisation to the `members`; then start with "
        "--fresh",
        known->place, name);
  }
  const DevChannel& likely =
      *std::ranges::max_element(plan.channels, {}, [&](const DevChannel& one) { return NameLikeness(one.name, name); });
  return fmt::format(
      "{0}: write `name: {1}` in place of {2}, also as the `channel` of its chaincodes, or add `- {{name: {1}}}` to "
      "`channels`; then start with --fresh",
      likely.place, name, likely.name);
}

std::string CorrectChaincode(const DevPlan& plan, const std::string& channel, const std::string& name) {
  if (!validation::IsChaincodeName(name)) return {};
  const DevDefinition* likely = nullptr;
  const DevDefinition* elsewhere = nullptr;
  for (const DevDefinition& one : plan.chaincodes) {
    if (one.name == name && one.channel == channel) return {};
    if (one.place.starts_with("--")) continue;
    if (one.name == name) elsewhere = &one;
    if (!channel.empty() && one.channel != channel) continue;
    if (likely == nullptr || NameLikeness(one.name, name) > NameLikeness(likely->name, name)) likely = &one;
  }
  const std::string wanted =
      channel.empty() ? (plan.channels.size() == 1 ? plan.channels[0].name : "CHANNEL") : channel;
  if (elsewhere != nullptr) {
    return fmt::format(
        "{}: write `channel: {}` in place of {}, or repeat the entry with that channel; then start again",
        elsewhere->place, wanted, elsewhere->channel);
  }
  const std::string addition =
      fmt::format("add `- {{name: {}, channel: {}, path: FOLDER}}` to `chaincodes`; then start again", name, wanted);
  if (likely == nullptr) return plan.chaincodes_place + ": " + addition;
  return fmt::format("{}: write `name: {}` in place of {}, or {}", likely->place, name, likely->name, addition);
}

}  // namespace

std::string CorrectCall(const DevPlan& plan, std::string_view error, std::string channel, std::string chaincode) {
  if (plan.chaincodes_place.empty()) return {};
  if (channel.empty()) channel = QuotedAfter(error, "channel '");
  if (chaincode.empty()) chaincode = QuotedAfter(error, "chaincode '");
  if (IsAboutUnknownChannel(error)) return CorrectChannel(plan, channel);
  return IsAboutUnknownChaincode(error) ? CorrectChaincode(plan, channel, chaincode) : "";
}

std::string CorrectAuthority(const DevOrganization& organization, const std::string& unknown_ca,
                             const std::string& unknown_affiliation) {
  const DevAuthority& ca = *organization.ca;
  if (ca.name_place.empty()) return {};
  if (IsDevName(unknown_ca)) {
    return fmt::format("{}: write `name: {}` in the `ca` of {}; then start again", ca.name_place, unknown_ca,
                       organization.msp_id);
  }
  if (!IsDevName(unknown_affiliation)) return {};
  std::vector<std::string> all = ca.affiliations;
  all.push_back(unknown_affiliation);
  return fmt::format("{}: write `affiliations: [{}]` in the `ca` of {}; then start again", ca.affiliations_place,
                     fmt::join(all, ", "), organization.msp_id);
}

}  // namespace grapevine::tools
