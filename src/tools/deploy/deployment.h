// Takes one organisation's steps of the chaincode lifecycle at its peers.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "deploy/chaincode_probe.h"
#include "deploy/deployed_package.h"
#include "deploy/deployment_plan.h"
#include "msp/channel_config.h"

namespace grapevine::tools {

struct DeploymentStep {
  std::string kind{};  // "install", "approve" or "commit"
  std::string peer{};  // the address at which the package is installed
  std::string transaction{};
  std::uint64_t block = 0;
};

struct DeploymentScope {
  base::Duration search_limit = ApprovalSearch::kDefaultLimit;  // for each search of other organisations' approvals
  bool is_only_named = false;  // The organisation's further peers need not have the package.
};

// Call Connect, Plan, Run and then Probe. It keeps nothing between runs: before each step it asks the peers what is
// there, so it may be killed at any time. Calls block, and run the waiter's event loop. Errors name the cause.
class Deployment {
 public:
  // A step that no endorser accepts is tried again for this long, because other organisations' peers may be behind.
  static constexpr base::Duration kRetryLimit = std::chrono::seconds(30);
  // After a commit, peers get this long to announce the chaincode.
  static constexpr base::Duration kAnnouncementLimit = std::chrono::seconds(20);
  // The approval that a digest names may reach the peer this much later than its proposer's.
  static constexpr base::Duration kDigestLimit = std::chrono::seconds(5);
  static constexpr base::Duration kPollInterval = std::chrono::milliseconds(500);
  static constexpr base::Duration kWaitInterval = std::chrono::seconds(2);

  // Connects to all peers, and checks that they are in the channel and that the user administers them. The first one
  // gets the transactions. An empty `channel` means its only one. `waiter` and `workers` must outlive the deployment.
  static base::Result<std::unique_ptr<Deployment>> Connect(Waiter& waiter, base::Workers& workers,
                                                           const std::vector<ClientProfile>& peers, std::string channel,
                                                           SayLine say);

  // Returns the bytes of a package that one of the peers has installed.
  base::Result<std::string> Download(const std::string& package_id);
  // Returns the missing steps, and changes nothing. It refuses a definition that the channel would refuse. The plan's
  // `changes` also name the organisation's further peers that lack the package.
  base::Result<DeploymentPlan> Plan(const DeploymentWish& wish, const DeploymentScope& scope);
  // Takes the steps that are missing for `wish`, which must name its sequence, and returns the plan that is left.
  // That one is committed, unless approvals are missing and `waits` is false.
  base::Result<DeploymentPlan> Run(const DeploymentWish& wish, const DeployedPackage& package, bool waits);
  // Asks each peer that has the package for an answer of the committed chaincode, and returns the worst outcome.
  // Its reason begins with the peer's address.
  ProbeOutcome Probe(const DeploymentWish& wish);

  // Returns the approval of the package that the organisation runs, as of the last plan.
  std::optional<LifecycleClient::Approved> running_approval() const {
    return RunsCommitted(facts_) ? facts_.own_committed : std::nullopt;
  }
  const std::string& channel() const { return channel_; }
  const std::vector<DeploymentStep>& steps_taken() const { return steps_; }

 private:
  // Run passes through these in order, but may go from kCommit back to kAwaitOthers if an approval is replaced.
  enum class Stage : std::uint8_t { kStart, kApprove, kAwaitOthers, kCommit, kDeployed };
  struct Peer {
    std::unique_ptr<PeerClient> client;
    std::string identity;
    bool has_package = false;
  };
  struct Failure {
    base::Error error;
    bool may_pass = false;  // Another attempt leaves no invalid transaction behind, and may succeed.
  };

  Deployment(Waiter& waiter, base::Workers& workers, std::string channel, SayLine say);

  static Stage StageOf(const DeploymentPlan& plan);
  base::Result<void> AddPeer(const ClientProfile& profile);
  base::Result<void> ReadChannel();
  base::Result<void> ReadFacts(const DeploymentWish& wish);
  base::Result<void> FindOthersApprovals(const std::string& name, std::int64_t sequence, std::set<std::string> wanted,
                                         ApprovalsById& found);
  base::Result<void> Refresh(const DeploymentWish& wish);
  base::Result<DeploymentWish> Adopt(const DeploymentWish& wish);
  base::Result<DeploymentPlan> Replan(const DeploymentWish& wish, bool waits);
  void Reconnect(Peer& peer);
  base::Result<void> CheckTerms(const ChaincodeTerms& terms) const;
  base::Result<std::vector<std::string>> FindPeersLeftOut(const DeploymentPlan& plan, const std::string& package_id);
  base::Result<void> Install(const DeployedPackage& package);
  std::optional<Failure> SubmitStep(const DeploymentPlan& plan, const std::string& package_id,
                                    const std::set<std::string>& failed_organizations);
  base::Result<void> TakeStep(const DeploymentWish& wish, DeploymentPlan plan, bool waits);
  ProbeOutcome ProbeAt(PeerClient& peer, const DeploymentWish& wish) const;
  void AwaitAnnouncement(const DeploymentPlan& plan);
  base::Result<void> Pause(base::Duration time);
  void SayOnce(const std::string& line);
  PeerClient& gateway() const { return *peers_.front().client; }

  Waiter& waiter_;
  base::Workers& workers_;
  std::string channel_;
  const SayLine say_;
  std::vector<Peer> peers_;
  msp::ChannelConfigPtr config_;
  LifecycleFacts facts_;
  std::vector<DeploymentStep> steps_;
  DeploymentScope scope_;
  std::map<std::int64_t, ApprovalSearch> searches_;  // by sequence
  Stage stage_ = Stage::kStart;
  std::string last_line_;
};

}  // namespace grapevine::tools
