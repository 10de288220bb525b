// Decides the names and profiles of the channels.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "datafolder/data_folder.h"
#include "project/decide/decisions.h"
#include "project/names.h"

namespace grapevine::tools::project {
namespace {

std::string NameAfterProfile(const std::string& profile) {
  std::string name = base::ToLower(profile);
  std::erase_if(name,
                [](char letter) { return letter != '-' && !datafolder::IsChannelName(std::string("a") + letter); });
  return datafolder::IsChannelName(name) ? name : "channel";
}

class ChannelDecision {
 public:
  ChannelDecision(const Evidence& evidence, FoundNetwork& network)
      : evidence_(evidence), network_(network), kinds_(std::exchange(network.channels, {})) {}

  void Decide(const std::set<std::string>& other_profiles) {
    Collect(other_profiles);
    TakeScripted();
    TakeAsked();
    if (network_.channels.empty() && kinds_.size() == 1) TakeHinted();
    TakeUnusedProfiles();
    std::set<std::string> taken;
    for (const FoundChannel& channel : network_.channels) taken.insert(channel.name);
    Words dropped;
    std::set<std::string> seen = taken;
    std::vector<Candidate> all;
    for (const ChannelCandidate& one : scripted_) {
      all.push_back({one.place, one.value});
      if (one.place.tier() == Rank::kScript && seen.insert(one.value).second)
        dropped.push_back(one.value + " in " + one.place.Text());
    }
    if (!dropped.empty())
      network_.notes.push_back(fmt::format("GAP: these channels of the scripts are left out: {}.", SomeOf(dropped)));
    for (FoundChannel& channel : network_.channels)
      channel.notes.push_back(ExplainName(channel.name, evidence_.application.channels, all, taken));
    SortBy(network_.channels, [&](const FoundChannel& one) { return !IsAsked(one.name); });
  }

 private:
  bool IsAsked(const std::string& name) const { return IsMentioned(evidence_.application.channels, name); }
  bool HasProfile(const std::string& profile) const {
    return std::ranges::count(network_.channels, profile, &FoundChannel::profile) > 0;
  }

  void Collect(const std::set<std::string>& other_profiles) {
    for (const ChannelCandidate& one : evidence_.scripts.channels) {
      if (one.place.rank == Rank::kDistant || other_profiles.contains(one.profile)) continue;
      if (!ContainsAny(Folded(one.value), {"syschannel", "systemchannel"})) {
        scripted_.push_back(one);
      } else if (kinds_.size() > 1) {
        std::erase_if(kinds_, [&](const FoundChannel& kind) { return kind.profile == one.profile; });
      }
    }
    for (const Deployment& one : evidence_.scripts.deployments) {
      if (one.folder && !one.channel.empty() && one.place.rank != Rank::kDistant)
        scripted_.push_back({{one.place, one.channel}, ""});
    }
    // A channel whose profile does not exist is left over from an earlier network.
    const auto is_made = [&](const ChannelCandidate& one) {
      return !one.profile.empty() && std::ranges::count(kinds_, one.profile, &FoundChannel::profile) > 0;
    };
    const bool is_any_made = std::ranges::any_of(scripted_, is_made);
    for (const ChannelCandidate& one : scripted_) {
      if (is_any_made && !one.profile.empty() && IsKnown(one.profile)) outdated_.insert(one.value);
    }
    for (const ChannelCandidate& one : scripted_) {
      if (is_made(one)) outdated_.erase(one.value);
    }
    SortBy(scripted_, [](const ChannelCandidate& one) { return one.place.rank; });
  }

  // `model` is the name under which scripts make this channel.
  void Add(const std::string& name, const std::string& model) {
    if (std::ranges::count(network_.channels, name, &FoundChannel::name) > 0 ||
        network_.channels.size() == kMaxFoundCount)
      return;
    const auto score = [&](const FoundChannel& kind) {
      const auto is_used = [&](const ChannelCandidate& one) { return one.profile == kind.profile; };
      const auto first = std::ranges::find_if(
          scripted_, [&](const ChannelCandidate& one) { return is_used(one) && one.value == model; });
      return std::tuple(scripted_.end() - first, Resemblance(name, kind.profile),
                        std::ranges::any_of(scripted_, is_used), !HasProfile(kind.profile));
    };
    FoundChannel channel = *std::ranges::max_element(kinds_, {}, score);
    channel.name = name;
    if (kinds_.size() > 1 && std::get<0>(score(channel)) == 0) {
      Words profiles;
      for (const FoundChannel& kind : kinds_) profiles.push_back(kind.profile);
      channel.notes.push_back(
          fmt::format("GUESS: the profile, and so the members. The candidates are {}.", SomeOf(profiles)));
    }
    network_.channels.push_back(std::move(channel));
  }

  // The best tier counts, and whatever the application confirms. The default of the samples needs such a confirmation
  // or a chaincode if there are other names.
  void TakeScripted() {
    const auto is_own = [](const ChannelCandidate& one) {
      return datafolder::IsChannelName(one.value) && one.value != "mychannel" && one.place.tier() == Rank::kScript;
    };
    const auto uses_default = [](const Deployment& one) {
      return one.folder && one.channel == "mychannel" && one.place.rank == Rank::kDocumented;
    };
    const bool skips_default =
        std::ranges::any_of(scripted_, is_own) && std::ranges::none_of(evidence_.scripts.deployments, uses_default);
    const bool has_confirmed =
        std::ranges::any_of(scripted_, [&](const ChannelCandidate& one) { return IsAsked(one.value); });
    std::optional<Rank> best;
    bool is_confirmed = false;
    for (const ChannelCandidate& one : scripted_) {
      if (!datafolder::IsChannelName(one.value) || (skips_default && one.value == "mychannel" && !IsAsked(one.value)))
        continue;
      const auto is_confirmed_there = [&](const ChannelCandidate& other) {
        return other.place.entry == one.place.entry && IsAsked(other.value);
      };
      if (outdated_.contains(one.value) ||
          (has_confirmed && one.place.is_in_side_document() && std::ranges::none_of(scripted_, is_confirmed_there)))
        continue;
      if (!best) best = one.place.tier();
      if (one.place.tier() != best && (is_confirmed || !IsAsked(one.value))) continue;
      Add(one.value, one.value);
      is_confirmed |= IsAsked(one.value) && one.place.tier() == Rank::kScript;
    }
  }

  void TakeAsked() {
    std::vector<FoundChannel>& channels = network_.channels;
    const std::vector<Candidate> asked = AskedNames(evidence_.application.channels);
    const auto is_met = [&](const Candidate& one) {
      return std::ranges::count(channels, one.value, &FoundChannel::name) > 0;
    };
    // The test network makes any channel on demand.
    if (asked.empty() || (!network_.configtx.empty() && std::ranges::any_of(asked, is_met))) return;
    const std::string model = channels.size() == 1 && !IsAsked(channels[0].name) ? channels[0].name : "";
    if (!model.empty()) channels.clear();
    for (const Candidate& one : asked) {
      if (channels.empty() || !outdated_.contains(one.value)) Add(one.value, model.empty() ? one.value : model);
    }
  }

  // Takes a name that scripts only keep in a variable, which is still more likely than the default of the samples.
  void TakeHinted() {
    for (const Candidate& one : ValuesOfVariables(evidence_.files, {"channelname"})) {
      scripted_.push_back({one, ""});
      if (network_.channels.empty() && datafolder::IsChannelName(one.value)) Add(one.value, one.value);
    }
  }

  void TakeUnusedProfiles() {
    const bool is_decided = !network_.channels.empty();
    Words unused;
    for (FoundChannel channel : kinds_) {
      if (HasProfile(channel.profile)) continue;
      const std::string usual = kinds_.size() == 1 ? "mychannel" : NameAfterProfile(channel.profile);
      if (is_decided && !IsAsked(usual)) {
        unused.push_back(channel.profile);
        continue;
      }
      channel.name = usual;
      for (int number = 2; std::ranges::count(network_.channels, channel.name, &FoundChannel::name) > 0; ++number)
        channel.name = fmt::format("{}{}", usual, number);
      network_.channels.push_back(std::move(channel));
    }
    if (!unused.empty())
      network_.notes.push_back(fmt::format("GAP: nothing names a channel for these profiles: {}.", SomeOf(unused)));
  }

  const Evidence& evidence_;
  FoundNetwork& network_;
  std::vector<FoundChannel> kinds_;  // one for each profile
  std::vector<ChannelCandidate> scripted_;
  std::set<std::string> outdated_;
};

}  // namespace

void DecideChannels(const Evidence& evidence, const std::set<std::string>& other_profiles, FoundNetwork& network) {
  ChannelDecision(evidence, network).Decide(other_profiles);
}

}  // namespace grapevine::tools::project
