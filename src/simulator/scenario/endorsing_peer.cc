#include "scenario/endorsing_peer.h"

#include <utility>

#include "msp/msp_folder.h"
#include "scenario/transaction_maker.h"

namespace grapevine::scenario {
namespace {

// What the genesis blocks of scenarios know of their endorsers.
const msp::MspPtr& OwnMsp() {
  static const msp::MspPtr own = [] {
    const testnet::Network& signers = TransactionMaker::Signers();
    const testnet::Organization& organization = signers.organizations().front();
    return msp::LoadMsp(testnet::LocalMspFolder(organization, organization.nodes.front()), organization.msp_id,
                        msp::MspVersion::kV1_4_3)
        ->msp;
  }();
  return own;
}

// Signs deterministically, so that every run has the same bytes.
base::Result<base::Bytes> Sign(base::ByteView message) {
  return base::Bytes(TransactionMaker::EndorsingMember().key.Sign(message));
}

// Proposals bear the same time in every run.
endorsement::EndorserConfig Config() {
  endorsement::EndorserConfig config;
  config.time_window = {};
  return config;
}

}  // namespace

EndorsingPeer::EndorsingPeer(simulation::NodePeer& peer)
    : peer_(peer),
      shop_(peer.host().executor()),
      chaincodes_(peer.host().environment(), shop_),
      packages_(peer.host().environment(), peer.disk(), "chaincodes",
                chaincode::PackageList(std::map<std::string, std::string>{{Shop::kPackage, Shop::kName}}), {}),
      private_sets_(peer.host().executor()),
      endorser_(peer.host().environment(),
                {.msp = OwnMsp(),
                 .identity = TransactionMaker::EndorsingMember().SerializedIdentity(),
                 .sign = Sign,
                 .chaincodes = chaincodes_,
                 .packages = packages_,
                 .private_sets = private_sets_},
                Config()) {}

void EndorsingPeer::Endorse(const std::string& channel, base::Bytes signed_proposal,
                            std::move_only_function<void(base::UnaryResult)> done) {
  node::ChannelPeer* const peer = peer_.Find(channel);
  if (peer == nullptr || peer->follower() == nullptr || peer->follower()->config() == nullptr) return;
  if (!channels_.contains(channel)) {
    privatedata::PrivateData& private_data = *peer->private_data();
    const auto added = channels_.try_emplace(channel, *peer->follower(), private_data.reader()).first;
    endorser_.AddChannel(channel, added->second);
    private_sets_.AddChannel(channel, private_data);
  }
  endorser_.Process(std::move(signed_proposal), std::move(done)).Detach();
}

}  // namespace grapevine::scenario
