// A channel for the tests of configuration updates, and seeded changes of it.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "reconfig/consensus.h"
#include "reconfig/orderer_edits.h"
#include "reconfig/organization_edits.h"
#include "reconfig/rehearsal.h"
#include "reconfig/setting_edits.h"
#include "testnet/channel_config.h"

namespace grapevine::tools::reconfig {

inline constexpr base::WallTime kChangeTime = std::chrono::sys_days(std::chrono::January / 1 / 2026);

// Org4MSP and the last orderer are not in the channel at first.
inline const testnet::Network& ChangedNetwork() {
  static const testnet::Network network({.organizations = 4, .peers = 1, .orderers = 4});
  return network;
}

inline ordering::ChannelRulesPtr RulesOf(const ConfigGroup& channel) {
  ::common::Config tree;
  *tree.mutable_channel_group() = channel;
  return ordering::MakeRules("mychannel", tree).value();
}

inline ConfigGroup FirstConfiguration(std::size_t orderers = 3) {
  testnet::ChannelOptions options = testnet::LoopbackChannel(ChangedNetwork(), 7000);
  options.members = {"Org1MSP", "Org2MSP", "Org3MSP"};
  Draft draft{testnet::ChannelGroup(ChangedNetwork(), options)};
  const std::vector<Consenter> all = ListConsenters(draft.channel);
  for (std::size_t i = orderers; i < all.size(); ++i) RemoveOrderer(draft, {.address = AddressOf(all[i])}).value();
  return draft.channel;
}

inline base::Result<void> AddMember(Draft& draft, const testnet::Organization& organization) {
  const auto definition =
      ReadPublicMsp(draft, testnet::LocalMspFolder(organization, organization.admin()), organization.msp_id);
  return AddOrganization(draft, kApplicationGroup, MakeOrganization(definition.value(), false).value());
}

// Returns an organisation with the same MSP id, and with other CAs.
inline testnet::Organization SuccessorOf(const testnet::Organization& organization) {
  return testnet::MakeOrganization({.seed = 2},
                                   {.domain = "new." + organization.domain, .msp_id = organization.msp_id});
}

inline std::set<std::string> PoliciesIn(const std::vector<msp::MissingSignatures>& missing) {
  std::set<std::string> policies;
  for (const msp::MissingSignatures& one : missing) policies.insert(one.element + " needs " + one.policy);
  return policies;
}

// Makes one edit that leaves the configuration legal. It may change nothing.
inline void EditAtRandom(Draft& draft, std::mt19937_64& random) {
  const auto below = [&](std::uint32_t bound) { return static_cast<std::uint32_t>(random() % bound); };
  const testnet::Organization& member = ChangedNetwork().organizations()[below(3)];
  const std::string group = "/Channel/Application/" + member.msp_id;
  ConfigGroup& own = *FindOrganizations(draft.channel, kApplicationGroup, member.msp_id).front();
  const OrdererEdit last{.address = "127.0.0.1:7030",
                         .server_certificate = ChangedNetwork().orderer_organization().nodes[3].tls_certificate};
  const std::vector<std::function<base::Result<void>()>> edits = {
      [&] { return SetAnchorPeers(draft, member.msp_id, {fmt::format("peer{}:7051", below(9))}); },
      [&] { return SetBatchTimeout(draft, fmt::format("{}ms", 1 + below(999))); },
      [&] { return SetBatchSize(draft, {.transactions = 1 + below(500)}); },
      [&] { return SetAcl(draft, below(2) == 0 ? "event/Block" : "peer/Propose", group + "/Writers"); },
      [&] {
        return SetPolicy(draft, fmt::format("{}/Extra{}", group, below(3)),
                         fmt::format("OR('Org{}MSP.peer')", 1 + below(3)));
      },
      [&] {
        return SetPolicy(draft, "/Channel/Application/Endorsement",
                         below(2) == 0 ? "ANY Endorsement" : "ALL Endorsement");
      },
      [&] { return AddCapability(draft, "application", "V2_5"); },
      [&] { return AddCapability(draft, "channel", "V3_0"); },
      [&] { return AddMember(draft, ChangedNetwork().organizations()[3]); },
      [&] { return RemoveOrganization(draft, kApplicationGroup, "Org4MSP"); },
      [&] {
        return AddRevocationLists(
            draft, member.msp_id,
            testnet::IssueRevocationList(member.ca.issuer, {fmt::format("{}", below(99))}, kChangeTime));
      },
      [&] { return AddAuthorities(draft, member.msp_id, SuccessorOf(member).ca.certificate, below(2) == 0); },
      [&] { return RemoveAuthorities(draft, member.msp_id, SuccessorOf(member).ca.certificate, false); },
      [&] { return AddOrderer(draft, last); },
      [&] {
        const bool is_there = std::ranges::count(ListConsenters(draft.channel), last.address, AddressOf) > 0;
        return is_there ? RemoveOrderer(draft, last) : base::Result<void>();
      },
      // Only updates from other tools do the rest.
      [&] {
        own.set_mod_policy(below(2) == 0 ? "Admins" : "Writers");
        return base::Result<void>();
      },
      [&] {
        own.mutable_policies()->at("Readers").set_mod_policy(below(2) == 0 ? "Admins" : "/Channel/Application/Admins");
        own.mutable_policies()->erase(fmt::format("Extra{}", below(3)));
        own.mutable_values()->erase("AnchorPeers");
        return base::Result<void>();
      }};
  edits[below(static_cast<std::uint32_t>(edits.size()))]().value();
}

// Returns a configuration that differs from `current` by a few edits.
inline ConfigGroup ChangeAtRandom(const ConfigGroup& current, std::mt19937_64& random) {
  Draft draft{current};
  do {
    EditAtRandom(draft, random);
  } while (random() % 2 == 0 || testnet::Encode(draft.channel) == testnet::Encode(current));
  return draft.channel;
}

}  // namespace grapevine::tools::reconfig
