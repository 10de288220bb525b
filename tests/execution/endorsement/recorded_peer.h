// A peer that endorses as the recorded one of its organisation did.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "chaincode/chaincodes.h"
#include "chaincode/installed_packages.h"
#include "endorsement/endorser.h"
#include "endorsement/played_chaincode.h"
#include "endorsement/private_set_sink.h"
#include "endorsement/recorded_channel.h"
#include "endorsement/recorded_family.h"
#include "msp/msp_message_crypto.h"
#include "services/given_channels.h"
#include "services/queries/endorser.h"

namespace grapevine::endorsement::testing {

// Has three peers to give private data to, as the recorded network.
class GivenPeers final : public PrivateSetSink {
 public:
  explicit GivenPeers(base::Executor& executor) : executor_(executor) {}

  base::Handle Distribute(const std::string& channel, const std::string& transaction_id, std::uint64_t height,
                          std::vector<DistributedSet> sets,
                          std::move_only_function<void(base::Result<void>)> done) override;
  // Committed private data is always a little late.
  base::Result<std::optional<base::Handle>> AwaitSets(const std::string&, const NeededSets&, Awaited done) override {
    return executor_.After(std::chrono::milliseconds(1), [done = std::move(done)] { done({}); });
  }

  struct Given {
    std::uint64_t height = 0;
    std::vector<DistributedSet> sets;
  };
  // What was given of a transaction; afterwards it is forgotten.
  Given Take(const std::string& transaction_id);

 private:
  base::Executor& executor_;
  std::map<std::string, Given> given_;  // by transaction
};

class UnreachableServer final : public base::Server {
 public:
  base::Handle ServeStream(std::string, std::function<void(std::unique_ptr<base::Stream>)>) override { return {}; }
  base::Handle ServeUnary(std::string, std::function<void(std::unique_ptr<base::UnaryCall>)>) override { return {}; }
  const base::Endpoint& address() const override { return address_; }

 private:
  base::Endpoint address_;
};

struct RecordedPeer {
  // With `random` chaincodes take their time. All must outlive it.
  RecordedPeer(SimulatedWorld& world, const RecordedFamily& family, const std::string& organization,
               base::Random* random);

  std::unique_ptr<Endorser> MakeEndorser(const RecordedFamily& family, base::Duration time_window);

  SimulatedWorld& world;
  const std::string organization;
  msp::LocalMsp local;
  msp::MspMessageCrypto crypto;
  simulation::SimulatedDisk disk;
  chaincode::InstalledPackages packages;
  PlayedChaincodes players;
  chaincode::Chaincodes chaincodes;
  GivenPeers others;
  services::GivenChannels channels;
  std::unique_ptr<Endorser> newer;
  std::unique_ptr<Endorser> older;  // does not look at the time
  // Proposals come in by these, as they do in the program.
  UnreachableServer server;
  std::unique_ptr<services::ProposalService> newer_service;
  std::unique_ptr<services::ProposalService> older_service;
};

}  // namespace grapevine::endorsement::testing
