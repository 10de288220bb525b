#include "app/deploy/deployment.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "app/client_choice.h"
#include "client/unknown_outcome.h"
#include "dev/dev_world.h"
#include "endorsement/definition_check.h"
#include "validation/validation_code.h"
#include "wire/field_writer.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The facts are read again if a definition is committed between two of the queries.
constexpr int kMaxFactReadings = 3;

// Returns the approvers without those that an earlier attempt has failed at, as far as the rest is enough.
std::vector<std::string> ChooseCommitEndorsers(std::set<std::string> approvers, const LifecycleFacts& facts,
                                               const std::string& errors) {
  for (const std::string& msp_id : std::set(approvers)) {
    if (msp_id == facts.msp_id || !errors.contains(msp_id)) continue;
    approvers.erase(msp_id);
    if (!CanCommit(approvers, facts)) approvers.insert(msp_id);
  }
  return {approvers.begin(), approvers.end()};
}

}  // namespace

Deployment::Deployment(Waiter& waiter, base::Workers& workers, std::string channel, SayLine say)
    : waiter_(waiter), workers_(workers), channel_(std::move(channel)), say_(std::move(say)) {}

Result<std::unique_ptr<Deployment>> Deployment::Connect(Waiter& waiter, base::Workers& workers,
                                                        const std::vector<ClientProfile>& peers, std::string channel,
                                                        SayLine say) {
  std::unique_ptr<Deployment> deployment(new Deployment(waiter, workers, std::move(channel), std::move(say)));
  for (const ClientProfile& profile : peers) {
    if (auto added = deployment->AddPeer(profile); !added) return std::unexpected(added.error());
  }
  deployment->facts_.msp_id = peers.front().msp_id;
  return deployment;
}

Result<void> Deployment::AddPeer(const ClientProfile& profile) {
  auto client = PeerClient::Connect(waiter_, workers_, profile);
  if (!client) return std::unexpected(client.error());
  if (const auto installed = LifecycleClient(**client, "").Installed(); !installed) {
    if (installed.error().code != ErrorCode::kInvalid) return base::Wrap(installed.error(), "{}", profile.address);
    return base::Wrap(installed.error(),
                      "deploying needs an administrator of the peer's own organisation, but {} refuses '{}' of {}",
                      profile.address, profile.msp_folder, profile.msp_id);
  }
  const auto channels = ListPeerChannels(**client);
  if (!channels) return base::Wrap(channels.error(), "{}", profile.address);
  if (channel_.empty() && channels->size() > 1)
    return Fail(ErrorCode::kInvalid, "which channel? Name one with -c: {}", fmt::join(*channels, ", "));
  if (channel_.empty()) channel_ = channels->front();
  if (std::ranges::count(*channels, channel_) == 0) {
    return Fail(ErrorCode::kNotFound, "{} is not in channel {}, but in {}", profile.address, channel_,
                fmt::join(*channels, ", "));
  }
  // The answer shows the peer's identity. Discovery may know the peer by another address.
  if (const auto defined = LifecycleClient(**client, channel_).Defined(); !defined)
    return base::Wrap(defined.error(), "{} does not tell the chaincodes of channel {}", profile.address, channel_);
  std::string identity = (*client)->last_endorser();
  if (std::ranges::count(peers_, identity, &Peer::identity) == 0)
    peers_.push_back({.client = std::move(*client), .identity = std::move(identity)});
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
  auto committed = lifecycle.FindCommitted(wish.name);
  if (!committed) return std::unexpected(committed.error());
  facts_.committed = std::move(*committed);
  const std::int64_t sequence = facts_.committed ? facts_.committed->terms.sequence() : 0;
  auto own_committed = facts_.committed ? lifecycle.FindApproved(wish.name, sequence) : std::nullopt;
  if (!own_committed) return std::unexpected(own_committed.error());
  facts_.own_committed = std::move(*own_committed);
  auto own_next = lifecycle.FindApproved(wish.name, sequence + 1);
  if (!own_next) return std::unexpected(own_next.error());
  facts_.own_next = std::move(*own_next);
  auto readiness = lifecycle.CheckReadiness(NextTerms(wish, facts_));
  if (!readiness) return std::unexpected(readiness.error());
  facts_.next = std::move(*readiness);
  return {};
}

Result<DeploymentPlan> Deployment::Replan(const DeploymentWish& wish) {
  Result<void> read = ReadChannel();
  for (int readings = 1; read; ++readings) {
    read = ReadFacts(wish);
    if (read || readings == kMaxFactReadings || !read.error().message.contains("must be sequence")) break;
    read = {};
  }
  if (!read) return base::Wrap(read.error(), "{}", gateway().profile().address);
  facts_.peers_without_package.clear();
  for (const Peer& peer : peers_) {
    if (!peer.has_package) facts_.peers_without_package.push_back(peer.client->profile().address);
  }
  return PlanDeployment(wish, facts_);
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

std::vector<std::string> Deployment::FindPeersLeftOut(const std::string& package_id) {
  const auto discovered = gateway().DiscoverPeers(channel_);
  if (!discovered) {
    say_(fmt::format("Warning: discovery does not tell whether {} has further peers: {}", facts_.msp_id,
                     discovered.error().message));
    return {};
  }
  std::vector<std::string> lines;
  for (const DiscoveredPeer& other : *discovered) {
    if (other.msp_id != facts_.msp_id || std::ranges::count(peers_, other.identity, &Peer::identity) > 0) continue;
    ClientProfile profile = gateway().profile();
    profile.address = other.endpoint;
    profile.server_name.clear();
    const auto client = PeerClient::Connect(waiter_, workers_, profile);
    const auto installed = client ? LifecycleClient(**client, "").Installed() : std::unexpected(client.error());
    if (installed && std::ranges::count(*installed, package_id) > 0) continue;
    lines.push_back(fmt::format("the peer {} of {} {}, and cannot endorse without it; name it with a further --address",
                                other.endpoint.empty() ? "without an external endpoint" : other.endpoint, facts_.msp_id,
                                installed ? "lacks the package" : "cannot be asked whether it has the package"));
  }
  return lines;
}

Result<DeploymentPlan> Deployment::Plan(const DeploymentWish& wish) {
  for (Peer& peer : peers_) {
    const auto installed = LifecycleClient(*peer.client, "").Installed();
    if (!installed) return base::Wrap(installed.error(), "{}", peer.client->profile().address);
    peer.has_package = std::ranges::count(*installed, wish.package_id) > 0;
  }
  auto plan = Replan(wish);
  if (!plan) return plan;
  if (auto good = plan->is_committed || !plan->approves ? Result<void>() : CheckTerms(plan->terms); !good)
    return std::unexpected(good.error());
  for (std::string& line : FindPeersLeftOut(wish.package_id))
    (plan->approves ? plan->changes : plan->notes).push_back(std::move(line));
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
    if (!done && !done.error().message.contains("already successfully installed")) {
      const bool is_late = done.error().message.contains("timeout expired");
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
                                                          const std::string& earlier_errors) {
  ChaincodeRequest request =
      plan.approves
          ? LifecycleRequest(channel_, "ApproveChaincodeDefinitionForMyOrg", ApprovalArgument(plan.terms, package_id))
          : LifecycleRequest(channel_, "CommitChaincodeDefinition", plan.terms.SerializeAsString());
  request.organizations =
      plan.approves ? std::vector{facts_.msp_id} : ChooseCommitEndorsers(plan.approvers, facts_, earlier_errors);
  const std::string what = plan.approves ? "the approval" : "the commit";
  const base::Handle notes = NoteWhileWaiting(waiter_.loop(), [&] { say_("Waiting for the block with " + what); });
  bool is_sent = false;
  const auto outcome = gateway().Submit(request, [&](const std::string&) { is_sent = true; });
  if (!outcome) {
    std::string message = fmt::format("{} has failed: {}", what, outcome.error().message);
    if (message.contains("unknown service") || message.contains("unknown method"))
      return Failure{{ErrorCode::kInvalid, message + "\nThe peer needs its gateway: set peer.gateway.enabled"}, false};
    if (message.contains("any endorsing peers"))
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

// A wait for other organisations may be longer than the peer runs.
Result<DeploymentPlan> Deployment::ReplanAfterOutage(const DeploymentWish& wish) {
  for (;;) {
    auto plan = Replan(wish);
    if (plan || plan.error().code != ErrorCode::kUnavailable) return plan;
    SayOnce("Waiting for the peer " + plan.error().message);
    if (auto paused = Pause(kWaitInterval); !paused) return std::unexpected(paused.error());
    auto client = PeerClient::Connect(waiter_, workers_, gateway().profile());
    if (client) peers_.front().client = std::move(*client);
  }
}

Result<DeploymentPlan> Deployment::Run(const DeploymentWish& wish, const DeployedPackage& package, bool waits) {
  if (auto installed = Install(package); !installed) return std::unexpected(installed.error());
  std::optional<Failure> failure;
  base::SteadyTime deadline;
  std::string errors;  // of all attempts at the present step
  for (bool is_first = true;; is_first = false) {
    auto plan = waits ? ReplanAfterOutage(wish) : Replan(wish);
    if (!plan && failure && plan.error().code == ErrorCode::kUnavailable) return std::unexpected(failure->error);
    if (!plan) return plan;
    if (is_approved_ && plan->approves) {
      return Fail(ErrorCode::kInvalid, "another command has replaced the approval of {} meanwhile", facts_.msp_id);
    }
    // A step that has failed is no error if it is not missing any more, because another command has taken it.
    if (!plan->approves && !std::exchange(is_approved_, true)) failure.reset();
    if (!plan->approves && !plan->commits) {
      if (plan->is_committed && (!is_first || !steps_.empty())) AwaitAnnouncement(*plan);
      if (plan->is_committed || !waits) return plan;
      failure.reset();
      SayOnce(fmt::format("Waiting for the approval of {}", fmt::join(plan->missing, ", ")));
      if (auto paused = Pause(kWaitInterval); !paused) return std::unexpected(paused.error());
      continue;
    }
    if (!failure) {
      deadline = waiter_.loop().Now() + kRetryLimit;
      errors.clear();
    } else if (!failure->may_pass || waiter_.loop().Now() >= deadline) {
      return std::unexpected(failure->error);
    } else {
      SayOnce("Trying again, because " + failure->error.message);
    }
    failure = SubmitStep(*plan, wish.package_id, errors);
    is_approved_ = is_approved_ || !failure;
    if (!failure) continue;
    errors += failure->error.message;
    if (auto paused = Pause(kPollInterval); !paused) return std::unexpected(paused.error());
  }
}

}  // namespace grapevine::app
