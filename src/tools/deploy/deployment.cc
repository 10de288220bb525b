#include "deploy/deployment.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/error_texts.h"
#include "chaincode/package.h"
#include "client/remote_blocks.h"
#include "client/unknown_outcome.h"
#include "dev/dev_world.h"
#include "endorsement/definition_check.h"
#include "validation/validation_code.h"
#include "wire/field_writer.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The facts are read again if a definition is committed between two of the queries.
constexpr int kMaxFactReadings = 3;

}  // namespace

Deployment::Deployment(Waiter& waiter, base::Workers& workers, std::string channel, SayLine say)
    : waiter_(waiter), workers_(workers), channel_(std::move(channel)), say_(std::move(say)) {}

Result<std::unique_ptr<Deployment>> Deployment::Connect(Waiter& waiter, base::Workers& workers,
                                                        const std::vector<ClientProfile>& peers, std::string channel,
                                                        SayLine say) {
  std::unique_ptr<Deployment> deployment(new Deployment(waiter, workers, std::move(channel), std::move(say)));
  for (const ClientProfile& profile : peers) {
    GRAPEVINE_TRY(deployment->AddPeer(profile));
  }
  deployment->facts_.msp_id = peers.front().msp_id;
  return deployment;
}

Result<void> Deployment::AddPeer(const ClientProfile& profile) {
  GRAPEVINE_ASSIGN(auto&& client, PeerClient::Connect(waiter_, workers_, profile));
  if (const auto installed = LifecycleClient(*client, "").Installed(); !installed) {
    if (installed.error().code != ErrorCode::kInvalid) return base::Wrap(installed.error(), "{}", profile.address);
    return base::Wrap(installed.error(),
                      "deploying needs an administrator of the peer's own organisation, but {} refuses '{}' of {}",
                      profile.address, profile.msp_folder, profile.msp_id);
  }
  const auto channels = ListPeerChannels(*client);
  if (!channels) return base::Wrap(channels.error(), "{}", profile.address);
  if (channel_.empty() && channels->size() > 1)
    return Fail(ErrorCode::kInvalid, "which channel? Name one with -c: {}", fmt::join(*channels, ", "));
  if (channel_.empty()) channel_ = channels->front();
  if (std::ranges::count(*channels, channel_) == 0) {
    return Fail(ErrorCode::kNotFound, "{} is not in channel {}, but in {}", profile.address, channel_,
                fmt::join(*channels, ", "));
  }
  // The answer shows the peer's identity. Discovery may know the peer by another address.
  if (const auto defined = LifecycleClient(*client, channel_).Defined(); !defined)
    return base::Wrap(defined.error(), "{} does not tell the chaincodes of channel {}", profile.address, channel_);
  std::string identity = client->last_endorser();
  if (std::ranges::count(peers_, identity, &Peer::identity) == 0)
    peers_.push_back({.client = std::move(client), .identity = std::move(identity)});
  return {};
}

Result<void> Deployment::ReadChannel() {
  const auto bytes =
      gateway().Propose({.channel = channel_, .chaincode = "cscc", .arguments = {"GetChannelConfig", channel_}});
  auto config = bytes ? msp::ChannelConfig::FromEnvelope(channel_, wire::FieldWriter().Bytes(1, *bytes).Take(),
                                                         {&config_, config_ ? 1U : 0U})
                      : std::unexpected(bytes.error());
  if (!config) return base::Wrap(config.error(), "cannot read the configuration of channel {}", channel_);
  config_ = std::move(*config);
  common::Config tree;
  tree.ParseFromString(*bytes);
  facts_.channel = tree.channel_group();
  return {};
}

// The peer refuses the last query unless the committed sequence is still the same, so the facts fit each other.
Result<void> Deployment::ReadFacts(const DeploymentWish& wish) {
  LifecycleClient lifecycle(gateway(), channel_);
  GRAPEVINE_ASSIGN(facts_.committed, lifecycle.FindCommitted(wish.name));
  const std::int64_t sequence = facts_.committed ? facts_.committed->terms.sequence() : 0;
  GRAPEVINE_ASSIGN(facts_.own_committed, facts_.committed ? lifecycle.FindApproved(wish.name, sequence) : std::nullopt);
  GRAPEVINE_ASSIGN(facts_.own_next, lifecycle.FindApproved(wish.name, sequence + 1));
  GRAPEVINE_ASSIGN(facts_.next, lifecycle.CheckReadiness(NextTerms(wish, facts_)));
  facts_.gap.clear();
  std::set<std::string> approvers;
  if (facts_.committed && ComparesCommitted(wish, facts_))
    approvers = ListPossibleApprovers({facts_.committed->approvals, {}, /*reports_mismatches=*/true});
  GRAPEVINE_TRY(FindOthersApprovals(wish.name, sequence, std::move(approvers), facts_.others_committed));
  return FindOthersApprovals(wish.name, sequence + 1, ListPossibleApprovers(facts_.next), facts_.others_next);
}

Result<void> Deployment::FindOthersApprovals(const std::string& name, std::int64_t sequence,
                                             std::set<std::string> wanted, ApprovalsById& found) {
  found.clear();
  wanted.erase(facts_.msp_id);
  if (wanted.empty()) return {};
  ApprovalSearch& search = searches_.try_emplace(sequence, channel_, name, sequence).first->second;
  const base::Handle notes = NoteWhileWaiting(waiter_.loop(), [&] { say_("Searching the blocks for approvals"); });
  GRAPEVINE_TRY(search.Update(gateway(), wanted, scope_.search_limit));
  if (!search.gap().empty()) facts_.gap = search.gap();
  found = search.approvals();
  std::erase_if(found, [&](const auto& approval) { return !wanted.contains(approval.first); });
  return {};
}

Result<void> Deployment::Refresh(const DeploymentWish& wish) {
  Result<void> read = ReadChannel();
  for (int readings = 1; read; ++readings) {
    read = ReadFacts(wish);
    if (read || readings == kMaxFactReadings || !read.error().message.contains(texts::kWrongSequence)) break;
    read = {};
  }
  if (!read) return base::Wrap(read.error(), "{}", gateway().profile().address);
  facts_.peers_without_package.clear();
  for (const Peer& peer : peers_) {
    if (!peer.has_package) facts_.peers_without_package.push_back(peer.client->profile().address);
  }
  return {};
}

void Deployment::Reconnect(Peer& peer) {
  auto client = PeerClient::Connect(waiter_, workers_, peer.client->profile());
  if (client) peer.client = std::move(*client);
}

// A wait for other organisations may be longer than the peer runs, so with `waits` it outlasts an outage.
Result<DeploymentPlan> Deployment::Replan(const DeploymentWish& wish, bool waits) {
  for (;;) {
    const auto read = Refresh(wish);
    if (read) return PlanDeployment(wish, facts_);
    if (!waits || read.error().code != ErrorCode::kUnavailable) return std::unexpected(read.error());
    SayOnce("Waiting for the peer " + read.error().message);
    GRAPEVINE_TRY(Pause(kWaitInterval));
    Reconnect(peers_.front());
  }
}

Result<DeploymentWish> Deployment::Adopt(const DeploymentWish& wish) {
  for (const base::SteadyTime deadline = waiter_.loop().Now() + kDigestLimit;;) {
    GRAPEVINE_TRY(Refresh(wish));
    auto adopted = AdoptDefinition(wish, facts_);
    if (adopted || waiter_.loop().Now() >= deadline || !Pause(kPollInterval)) return adopted;
  }
}

Result<void> Deployment::CheckTerms(const ChaincodeTerms& terms) const {
  protos::CollectionConfigPackage proposed;
  proposed.ParseFromString(terms.collections());
  protos::CollectionConfigPackage committed;
  if (facts_.committed) committed.ParseFromString(facts_.committed->terms.collections());
  Result<void> done = endorsement::CheckDefinition(terms.name(), terms.version(), proposed, config_->msp_manager());
  if (done) done = endorsement::CheckCollectionsStay(proposed, committed);
  if (!done) return base::Wrap(done.error(), "channel {} would refuse the definition", channel_);
  std::set<std::string> members;
  for (const auto& [msp_id, unused] : config_->application_organizations()) members.insert(msp_id);
  if (CanEndorse(members, terms, facts_)) return {};
  return Fail(ErrorCode::kInvalid, "the policy {} can never be satisfied in channel {}, which has {}",
              ApplicationPolicyText(terms.validation_parameter()), channel_, fmt::join(members, ", "));
}

// A further peer that has the package joins the deployment, so that it is probed too.
Result<std::vector<std::string>> Deployment::FindPeersLeftOut(const DeploymentPlan& plan,
                                                              const std::string& package_id) {
  const auto discovered = gateway().DiscoverPeers(channel_);
  if (!discovered)
    return base::Wrap(discovered.error(), "discovery does not tell whether {} has further peers", facts_.msp_id);
  std::vector<std::string> lines;
  for (const DiscoveredPeer& other : *discovered) {
    if (other.msp_id != facts_.msp_id || std::ranges::count(peers_, other.identity, &Peer::identity) > 0) continue;
    ClientProfile profile = gateway().profile();
    profile.address = other.endpoint;
    profile.server_name.clear();
    auto client = PeerClient::Connect(waiter_, workers_, profile);
    const auto installed = client ? LifecycleClient(**client, "").Installed() : std::unexpected(client.error());
    if (installed && std::ranges::count(*installed, package_id) > 0) {
      if (!scope_.is_only_named) peers_.push_back({std::move(*client), other.identity, /*has_package=*/true});
      continue;
    }
    // A peer announces a sequence only if it has the package that the organisation has approved for it.
    const auto announced = other.chaincodes.find(plan.terms.name());
    if (!installed && !plan.approves && announced != other.chaincodes.end() &&
        announced->second == std::to_string(plan.terms.sequence()))
      continue;
    lines.push_back(fmt::format("the peer {} of {} {}, and cannot endorse without it",
                                other.endpoint.empty() ? "without an external endpoint" : other.endpoint, facts_.msp_id,
                                installed ? "lacks the package" : "cannot be asked whether it has the package"));
  }
  return lines;
}

Result<std::string> Deployment::Download(const std::string& package_id) {
  for (const Peer& peer : peers_) {
    LifecycleClient lifecycle(*peer.client, "");
    const auto installed = lifecycle.Installed();
    if (installed && std::ranges::count(*installed, package_id) == 0) continue;
    auto bytes = installed ? lifecycle.Download(package_id) : std::unexpected(installed.error());
    if (!bytes) return base::Wrap(bytes.error(), "{}", peer.client->profile().address);
    if (chaincode::PackageId(package_id.substr(0, package_id.rfind(':')), *bytes) == package_id) return bytes;
    return Fail(ErrorCode::kInvalid, "{} has sent another package than {}", peer.client->profile().address, package_id);
  }
  return Fail(ErrorCode::kNotFound,
              "the package {} is installed at none of these peers: name one that has it with a further --address",
              package_id);
}

Result<DeploymentPlan> Deployment::Plan(const DeploymentWish& wish, const DeploymentScope& scope) {
  scope_ = scope;
  for (Peer& peer : peers_) {
    const auto installed = LifecycleClient(*peer.client, "").Installed();
    if (!installed) return base::Wrap(installed.error(), "{}", peer.client->profile().address);
    peer.has_package = std::ranges::count(*installed, wish.package_id) > 0;
  }
  GRAPEVINE_ASSIGN(const auto& adopted, Adopt(wish));
  auto plan = adopted.terms ? Replan(adopted, /*waits=*/false) : PlanDeployment(wish, facts_);
  if (!plan) return plan;
  GRAPEVINE_TRY(plan->is_committed || !plan->approves ? Result<void>() : CheckTerms(plan->terms));
  const auto left_out = FindPeersLeftOut(*plan, wish.package_id);
  const std::vector<std::string> lines = left_out ? *left_out : std::vector{left_out.error().message};
  for (const std::string& line : lines) (scope.is_only_named ? plan->notes : plan->changes).push_back(line);
  if (!lines.empty() && !scope.is_only_named) {
    plan->beyond_yes.emplace_back(left_out ? "name each peer with a further --address, or add --only-named-peers"
                                           : "name each peer with --address, and add --only-named-peers");
  }
  return plan;
}

Result<void> Deployment::Install(const DeployedPackage& package) {
  for (Peer& peer : peers_) {
    if (peer.has_package) continue;
    const std::string& address = peer.client->profile().address;
    const base::SteadyTime begun = waiter_.loop().Now();
    const auto seconds = [&] { return (waiter_.loop().Now() - begun) / std::chrono::seconds(1); };
    const base::Handle notes = NoteWhileWaiting(
        waiter_.loop(), [&] { say_(fmt::format("{} is still building the package ({} s)", address, seconds())); });
    const auto done = LifecycleClient(*peer.client, "").Install(package.bytes);
    // A peer goes on building for a command that was killed.
    if (!done && !done.error().message.contains(texts::kAlreadyInstalled)) {
      const bool is_late = done.error().message.contains(texts::kExecutionTimeout);
      return WithAdvice(
          base::Wrap(done.error(), "{} has not installed the package", address).error(),
          is_late
              ? "The build has exceeded the peer's chaincode.installTimeout, and may go on: repeat the command later."
              : "No approval was sent. The peer's log may have more output of the build.");
    }
    peer.has_package = true;
    steps_.push_back({.kind = "install", .peer = address});
    say_(fmt::format("Installed at {} ({} s)", address, seconds()));
  }
  return {};
}

// Sends the plan's approval, or else its commit.
std::optional<Deployment::Failure> Deployment::SubmitStep(const DeploymentPlan& plan, const std::string& package_id,
                                                          const std::set<std::string>& failed_organizations) {
  ChaincodeRequest request =
      plan.approves
          ? LifecycleRequest(channel_, "ApproveChaincodeDefinitionForMyOrg", ApprovalArgument(plan.terms, package_id))
          : LifecycleRequest(channel_, "CommitChaincodeDefinition", plan.terms.SerializeAsString());
  request.organizations =
      plan.approves ? std::vector{facts_.msp_id} : ChooseCommitEndorsers(plan.approvers, facts_, failed_organizations);
  const std::string what = plan.approves ? "the approval" : "the commit";
  const base::Handle notes = NoteWhileWaiting(waiter_.loop(), [&] { say_("Waiting for the block with " + what); });
  bool is_sent = false;
  const auto outcome = gateway().Submit(request, [&](const std::string&) { is_sent = true; });
  if (!outcome) {
    std::string message = fmt::format("{} has failed: {}", what, outcome.error().message);
    if (message.contains(texts::kUnknownService) || message.contains(texts::kUnknownMethod))
      return Failure{{ErrorCode::kInvalid, message + "\nThe peer needs its gateway: set peer.gateway.enabled"}, false};
    if (message.contains(texts::kNoEndorsers))
      message += "\nThe peer must see a peer of each: are they running, and does the channel have anchor peers?";
    return Failure{{outcome.error().code, std::move(message)}, !is_sent};
  }
  if (outcome->code != 0) {
    const std::string code(validation::CodeName(static_cast<std::uint8_t>(outcome->code)));
    return Failure{{ErrorCode::kInvalid, fmt::format("{}, transaction {}, is invalid in block {}: {}", what,
                                                     outcome->id, outcome->block, code)},
                   code == "MVCC_READ_CONFLICT"};
  }
  steps_.push_back({.kind = plan.approves ? "approve" : "commit", .transaction = outcome->id, .block = outcome->block});
  say_(fmt::format("{} sequence {} in block {}", plan.approves ? "Approved" : "Committed", plan.terms.sequence(),
                   outcome->block));
  return std::nullopt;
}

// A gateway chooses endorsers by what peers announce, which they do only every few seconds.
void Deployment::AwaitAnnouncement(const DeploymentPlan& plan) {
  const std::string sequence = std::to_string(plan.terms.sequence());
  const base::SteadyTime deadline = waiter_.loop().Now() + kAnnouncementLimit;
  while (const auto discovered = gateway().DiscoverPeers(channel_)) {
    std::set<std::string> ready;
    std::set<std::string> late;
    for (const DiscoveredPeer& peer : *discovered) {
      const auto announced = peer.chaincodes.find(plan.terms.name());
      if (announced != peer.chaincodes.end() && announced->second == sequence) ready.insert(peer.msp_id);
      if (plan.approvers.contains(peer.msp_id)) late.insert(peer.msp_id);
    }
    for (const std::string& msp_id : ready) late.erase(msp_id);
    if (late.empty() || (!late.contains(facts_.msp_id) && CanEndorse(ready, plan.terms, facts_))) return;
    if (waiter_.loop().Now() >= deadline || !Pause(kPollInterval))
      return say_(fmt::format("Warning: no peer of {} offers the chaincode yet", fmt::join(late, ", ")));
  }
}

Result<void> Deployment::Pause(base::Duration time) {
  const auto waited = waiter_.Until([] { return false; }, time, "nothing");
  return waiter_.is_interrupted() ? waited : Result<void>();
}

void Deployment::SayOnce(const std::string& line) {
  if (std::exchange(last_line_, line) != line) say_(line);
}

Deployment::Stage Deployment::StageOf(const DeploymentPlan& plan) {
  if (plan.approves) return Stage::kApprove;
  if (plan.commits) return Stage::kCommit;
  return plan.is_committed ? Stage::kDeployed : Stage::kAwaitOthers;
}

// Submits the plan's step until it is valid, or is not missing any more because another command has taken it.
Result<void> Deployment::TakeStep(const DeploymentWish& wish, DeploymentPlan plan, bool waits) {
  const base::SteadyTime deadline = waiter_.loop().Now() + kRetryLimit;
  for (std::set<std::string> failed;;) {
    const auto failure = SubmitStep(plan, wish.package_id, failed);
    if (!failure) return {};
    failed.merge(FailedOrganizations(gateway().last_status()));
    GRAPEVINE_TRY(Pause(kPollInterval));
    auto next = Replan(wish, waits);
    if (!next) return std::unexpected(next.error().code == ErrorCode::kUnavailable ? failure->error : next.error());
    if (StageOf(*next) != StageOf(plan)) return {};
    if (!failure->may_pass || waiter_.loop().Now() >= deadline) return std::unexpected(failure->error);
    SayOnce("Trying again, because " + failure->error.message);
    plan = std::move(*next);
  }
}

Result<DeploymentPlan> Deployment::Run(const DeploymentWish& wish, const DeployedPackage& package, bool waits) {
  GRAPEVINE_TRY(Install(package));
  for (;;) {
    auto plan = Replan(wish, waits);
    if (!plan) return plan;
    const Stage before = std::exchange(stage_, StageOf(*plan));
    if (stage_ == Stage::kApprove && before != Stage::kStart)
      return Fail(ErrorCode::kInvalid, "another command has replaced the approval of {} meanwhile", facts_.msp_id);
    if (stage_ == Stage::kDeployed && (before != Stage::kStart || !steps_.empty())) AwaitAnnouncement(*plan);
    if (stage_ == Stage::kDeployed || (stage_ == Stage::kAwaitOthers && !waits)) return plan;
    if (stage_ == Stage::kAwaitOthers) {
      SayOnce(plan->missing.empty() ? plan->hold_reason
                                    : fmt::format("Waiting for the approval of {}", fmt::join(plan->missing, ", ")));
    }
    GRAPEVINE_TRY(stage_ == Stage::kAwaitOthers ? Pause(kWaitInterval) : TakeStep(wish, std::move(*plan), waits));
  }
}

// A peer that is behind would answer with the earlier code, so its definition and its approval are read first.
ProbeOutcome Deployment::ProbeAt(PeerClient& peer, const DeploymentWish& wish) const {
  using enum ProbeOutcome::Kind;
  LifecycleClient lifecycle(peer, channel_);
  const auto committed = lifecycle.FindCommitted(wish.name);
  if (!committed) return {kNotReady, committed.error().message};
  const std::int64_t sequence = *committed ? (*committed)->terms.sequence() : 0;
  if (sequence > wish.sequence) return {kUnknown, fmt::format("sequence {} has replaced it meanwhile", sequence)};
  if (sequence < wish.sequence) return {kNotReady, fmt::format("it has sequence {}", sequence)};
  // The approval is private data, which a peer may lack although it executes the package.
  const auto approved = lifecycle.FindApproved(wish.name, sequence).value_or(std::nullopt);
  if (approved && approved->package_id != wish.package_id) return {kNotReady, "it has another approval"};
  return ProbeChaincode(peer, channel_, wish.name, PeerClient::kCallTimeout);
}

ProbeOutcome Deployment::Probe(const DeploymentWish& wish) {
  using enum ProbeOutcome::Kind;
  ProbeOutcome result;
  for (Peer& peer : peers_) {
    const std::string address = peer.client->profile().address;
    const base::Handle notes = NoteWhileWaiting(waiter_.loop(), [&] { say_("Waiting for an answer at " + address); });
    const base::SteadyTime deadline = waiter_.loop().Now() + kRetryLimit;
    ProbeOutcome outcome = ProbeAt(*peer.client, wish);
    while (outcome.kind == kNotReady && waiter_.loop().Now() < deadline && Pause(kPollInterval)) {
      Reconnect(peer);
      outcome = ProbeAt(*peer.client, wish);
    }
    if (outcome.kind == kAnswers) continue;
    result = {outcome.kind, address + ": " + outcome.reason};
    if (outcome.kind != kAwaitsInit) break;
  }
  return result;
}

}  // namespace grapevine::tools
