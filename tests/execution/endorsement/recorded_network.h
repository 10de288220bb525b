// Sends recorded proposals to peers of ours and compares what comes with what Fabric's peers answered.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "endorsement/admission.h"
#include "endorsement/recorded_channel.h"
#include "endorsement/recorded_family.h"
#include "endorsement/recorded_peer.h"

namespace grapevine::endorsement::testing {

class RecordedNetwork {
 public:
  // With `random` chaincodes take their time. Both must outlive it.
  explicit RecordedNetwork(const RecordedFamily& family, base::Random* random = nullptr);

  // In the order of the recording. The first difference in words, empty if there is none; throws if the recording
  // cannot be followed.
  std::string Replay(const RecordedCase& recorded);
  // All at once on the same state; no two have the same transaction id. As Replay, with the name of the case.
  std::string ReplayTogether(const std::vector<const RecordedCase*>& cases);
  // The same proposal, whose chaincode never says anything. `done` as of Endorser::Process.
  base::Handle Sleep(const RecordedCase& recorded, std::move_only_function<void(base::UnaryResult)> done);

  // From now on proposals are only evaluated: the response must be the recorded one, and nothing may be signed.
  void OnlyEvaluate() { only_evaluates_ = true; }

  // Later proposals come from two clients in turns, which share the chaincodes.
  void ShareChaincodes() { admission_.emplace(world_.executor, world_.metrics, AdmissionConfig()); }
  // Returns the most calls that have waited for a turn at the same time.
  std::int64_t most_waiting() const { return most_waiting_; }

  SimulatedWorld& world() { return world_; }

 private:
  struct Attempt;

  std::unique_ptr<Attempt> Begin(const RecordedCase& recorded, const RecordedAnswer& expected, bool is_newer);
  // Waits until it is answered.
  std::string End(Attempt& attempt);
  std::string Compare(const Attempt& attempt);
  std::string ComparePrivateSets(const Attempt& attempt);
  void CommitTo(std::uint64_t block);

  const RecordedFamily& family_;
  bool only_evaluates_ = false;
  SimulatedWorld world_;
  std::optional<Admission> admission_;
  std::uint64_t attempts_ = 0;
  std::int64_t most_waiting_ = 0;
  std::map<std::string, std::unique_ptr<RecordedChannel>> channels_;
  std::map<std::string, std::unique_ptr<RecordedPeer>> peers_;  // by organisation
};

}  // namespace grapevine::endorsement::testing
