// Ways to satisfy endorsement policies: against trying every set of endorsers, and the bounds.
#include "services/discovery/endorsement_layouts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <numeric>

#include "common/policies.pb.h"
#include "msp/channel_config.h"
#include "support/seeds.h"
#include "testnet/block_maker.h"

namespace grapevine::services {
namespace {

using Group = EndorserGroups::Group;
using Role = common::MSPRole;
using Signers = std::uint32_t;  // one bit for each

common::SignaturePolicy SignedBy(int principal) {
  common::SignaturePolicy rule;
  rule.set_signed_by(principal);
  return rule;
}

common::SignaturePolicy OutOf(int needed, const std::vector<common::SignaturePolicy>& rules) {
  common::SignaturePolicy rule;
  rule.mutable_n_out_of()->set_n(needed);
  for (const common::SignaturePolicy& one : rules) *rule.mutable_n_out_of()->add_rules() = one;
  return rule;
}

struct LayoutWorld {
  explicit LayoutWorld(std::size_t organizations = 3) : network({.organizations = organizations}) {
    config =
        msp::ChannelConfig::FromBlock(testnet::BlockMaker(network, testnet::LoopbackChannel(network, 7050)).genesis())
            .value();
    for (std::size_t i = 0; i < organizations; ++i) {
      for (const auto role : {Role::MEMBER, Role::PEER, Role::ADMIN, Role::CLIENT}) AddPrincipal(i, role);
    }
  }

  void AddPrincipal(std::size_t organization, Role::MSPRoleType role) {
    Role wanted;
    wanted.set_msp_identifier(network.organizations()[organization].msp_id);
    wanted.set_role(role);
    principals.emplace_back().set_principal(wanted.SerializeAsString());
  }
  void AddEndorser(const testnet::Member& member) {
    endorsers.push_back(config->msp_manager().Deserialize(member.SerializedIdentity()).value());
  }
  common::SignaturePolicyEnvelope Envelope(const common::SignaturePolicy& rule) const {
    common::SignaturePolicyEnvelope envelope;
    *envelope.mutable_rule() = rule;
    for (const common::MSPPrincipal& principal : principals) *envelope.add_identities() = principal;
    return envelope;
  }
  msp::PolicyPtr Policy(const common::SignaturePolicy& rule) const {
    const msp::MspManagerPtr manager(config, &config->msp_manager());
    return msp::MakeSignaturePolicy(Envelope(rule).SerializeAsString(), manager).value();
  }
  // Every set of signers that satisfies the rule, each of them needed for one part of it.
  std::vector<Signers> Ways(const common::SignaturePolicy& rule) const {
    std::vector<Signers> ways;
    if (rule.has_signed_by()) {
      const auto& principal = principals[static_cast<std::size_t>(rule.signed_by())];
      for (std::size_t i = 0; i < endorsers.size(); ++i) {
        if (config->msp_manager().CheckPrincipal(*endorsers[i], principal)) ways.push_back(1U << i);
      }
      return ways;
    }
    const std::function<void(int, int, Signers)> choose = [&](int next, int needed, Signers used) {
      if (needed == 0) return ways.push_back(used);
      if (next == rule.n_out_of().rules_size()) return;
      choose(next + 1, needed, used);
      for (const Signers way : Ways(rule.n_out_of().rules(next))) {
        if ((way & used) == 0) choose(next + 1, needed - 1, used | way);
      }
    };
    choose(0, rule.n_out_of().n(), 0);
    return ways;
  }

  const testnet::Network network;
  msp::ChannelConfigPtr config;
  std::vector<common::MSPPrincipal> principals;  // four of each organisation
  std::vector<msp::IdentityPtr> endorsers;
};

// Whether different ones of `signers` can be found for all groups from `next` on.
bool CanFill(const EndorserGroups& groups, const Layout& layout, std::size_t next, Signers signers) {
  if (next == layout.size()) return true;
  return std::ranges::any_of(groups[layout[next]], [&](std::uint32_t endorser) {
    const Signers signer = 1U << endorser;
    return (signers & signer) != 0 && CanFill(groups, layout, next + 1, signers & ~signer);
  });
}

common::SignaturePolicy RandomRule(base::Random& random, std::size_t principals, int depth) {
  if (depth == 0 || random.Chance(1, 3)) return SignedBy(static_cast<int>(random.Below(principals)));
  std::vector<common::SignaturePolicy> rules(1 + random.Below(3));
  for (common::SignaturePolicy& rule : rules) rule = RandomRule(random, principals, depth - 1);
  return OutOf(static_cast<int>(1 + random.Below(rules.size())), rules);
}

// One or two policies over six endorsers of all roles.
TEST(EndorsementLayouts, AllowExactlyTheSignersThatThePoliciesDo) {
  LayoutWorld world;
  const auto& organizations = world.network.organizations();
  for (const testnet::Member* member :
       {&organizations[0].nodes[0], &organizations[0].nodes[1], &organizations[0].users[1], &organizations[1].nodes[0],
        &organizations[1].admin(), &organizations[2].nodes[0]}) {
    world.AddEndorser(*member);
  }
  int satisfied = 0;
  for (const std::uint64_t seed : testing::Seeds(300)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed) + " GRAPEVINE_SEEDS=1");
    base::Random random(seed);
    std::vector<common::SignaturePolicy> rules(1 + random.Below(2));
    std::vector<msp::PolicyPtr> policies;
    std::vector<std::vector<Signers>> ways;
    for (common::SignaturePolicy& rule : rules) {
      rule = RandomRule(random, world.principals.size(), 2);
      policies.push_back(world.Policy(rule));
      ways.push_back(world.Ways(rule));
    }
    EndorserGroups groups(world.config->msp_manager(), world.endorsers);
    const std::vector<Layout> layouts = FindLayouts(policies, groups, {}, random.Split());
    for (Signers signers = 0; signers < 1U << world.endorsers.size(); ++signers) {
      const bool expected = std::ranges::all_of(ways, [&](const std::vector<Signers>& any) {
        return std::ranges::any_of(any, [&](Signers way) { return (way & ~signers) == 0; });
      });
      const bool found =
          std::ranges::any_of(layouts, [&](const Layout& layout) { return CanFill(groups, layout, 0, signers); });
      ASSERT_EQ(found, expected) << "signers " << signers << "\n"
                                 << rules.front().ShortDebugString() << "\n"
                                 << rules.back().ShortDebugString();
    }
    satisfied += layouts.empty() ? 0 : 1;
  }
  EXPECT_GT(satisfied, 0);
}

TEST(EndorsementLayouts, NoneContainsAnother) {
  LayoutWorld world;
  for (std::size_t i = 0; i < 3; ++i) world.AddEndorser(world.network.peer(i, 0));
  EndorserGroups groups(world.config->msp_manager(), world.endorsers);
  const auto one = SignedBy(0);
  const auto two = SignedBy(4);
  const auto policy = world.Policy(OutOf(1, {OutOf(2, {one, two}), one, one}));
  EXPECT_EQ(FindLayouts({policy}, groups, {}, base::Random(1)),
            std::vector<Layout>{{*groups.Find(world.principals[0].SerializeAsString())}});
}

TEST(EndorsementLayouts, ARuleThatNeedsNoSignatureHidesNoOther) {
  LayoutWorld world;
  for (std::size_t i = 0; i < 2; ++i) world.AddEndorser(world.network.peer(i, 0));
  EndorserGroups groups(world.config->msp_manager(), world.endorsers);
  const auto only = [&](std::size_t principal) {
    return std::vector<Layout>{{*groups.Find(world.principals[principal].SerializeAsString())}};
  };
  const auto policy = world.Policy(OutOf(1, {OutOf(0, {SignedBy(4)}), SignedBy(0)}));
  EXPECT_EQ(FindLayouts({policy}, groups, {}, base::Random(1)), only(0));
  EXPECT_EQ(FindLayouts({policy, world.Policy(OutOf(0, {}))}, groups, {}, base::Random(1)), only(0));
  EXPECT_EQ(FindLayouts({policy, world.Policy(SignedBy(4))}, groups, {}, base::Random(1)), only(4));
}

// A majority of twenty organisations has 167960 ways: whoever fails must still be replaceable.
TEST(EndorsementLayouts, SomeRulesAreLeftOutOfLargePolicies) {
  LayoutWorld world(20);
  std::vector<common::SignaturePolicy> rules;
  for (std::size_t i = 0; i < 20; ++i) {
    world.AddEndorser(world.network.peer(i, 0));
    rules.push_back(SignedBy(static_cast<int>(4 * i)));
  }
  EndorserGroups groups(world.config->msp_manager(), world.endorsers);
  const auto layouts = FindLayouts({world.Policy(OutOf(11, rules))}, groups, {}, base::Random(1));
  EXPECT_EQ(layouts.size(), 4368U);  // 11 of 16
  std::vector<std::size_t> uses(20);
  for (const Layout& layout : layouts) {
    for (const Group group : layout) ++uses[group];
  }
  EXPECT_LT(*std::ranges::max_element(uses), layouts.size());

  // Five regions, of each of which one of four must sign; and a second policy.
  std::vector<common::SignaturePolicy> regions;
  for (std::size_t i = 0; i < 20; i += 4) {
    regions.push_back(OutOf(1, {rules.begin() + static_cast<int>(i), rules.begin() + static_cast<int>(i) + 4}));
  }
  const auto policy = world.Policy(OutOf(5, regions));
  const LayoutLimits limits{.max_layouts = 100};
  const auto some = FindLayouts({policy, world.Policy(OutOf(3, rules))}, groups, limits, base::Random(1));
  EXPECT_GT(some.size(), 10U);
  EXPECT_LE(some.size(), 100U);
  for (const Layout& layout : some) EXPECT_GE(layout.size(), 5U);
  EXPECT_TRUE(FindLayouts({policy}, groups, {.max_rules = 10}, base::Random(1)).empty());
}

TEST(EndorsementLayouts, NobodyCanSatisfySomePolicies) {
  LayoutWorld world;
  world.AddEndorser(world.network.peer(0, 0));
  EndorserGroups groups(world.config->msp_manager(), world.endorsers);
  const auto find = [&](const std::vector<msp::PolicyPtr>& policies) {
    return FindLayouts(policies, groups, {}, base::Random(1));
  };
  EXPECT_TRUE(find({msp::MakeRejectingPolicy("at all")}).empty());
  EXPECT_TRUE(find({world.Policy(SignedBy(4))}).empty());                              // nobody of the organisation
  EXPECT_TRUE(find({world.Policy(OutOf(2, {SignedBy(0), SignedBy(1)}))}).empty());     // one peer cannot sign twice
  EXPECT_TRUE(find({world.Policy(OutOf(0, {SignedBy(0)}))}).empty());                  // no endorsement at all
  EXPECT_FALSE(find({world.Policy(SignedBy(0)), world.Policy(SignedBy(1))}).empty());  // one counts for both
}

// As chaincodes use them by default.
TEST(EndorsementLayouts, PoliciesOfTheConfiguration) {
  LayoutWorld world;
  for (std::size_t i = 0; i < 3; ++i) world.AddEndorser(world.network.peer(i, 0));
  EndorserGroups groups(world.config->msp_manager(), world.endorsers);
  const auto majority = world.config->policies().Get("/Channel/Application/Endorsement");
  EXPECT_THAT(FindLayouts({majority}, groups, {}, base::Random(1)),
              ::testing::UnorderedElementsAre(::testing::SizeIs(2), ::testing::SizeIs(2), ::testing::SizeIs(2)));
}

}  // namespace
}  // namespace grapevine::services
