// The names of the gRPC methods that Grapevine serves or calls. The methods of its two Unix sockets are named in
// admin/admin_protocol.h and dev/dev_protocol.h, beside their formats.
#pragma once

#include <string_view>

namespace grapevine::methods {

// Applications call these at a peer.
inline constexpr const char* kProcessProposal = "/protos.Endorser/ProcessProposal";
inline constexpr const char* kEvaluate = "/gateway.Gateway/Evaluate";
inline constexpr const char* kEndorse = "/gateway.Gateway/Endorse";
inline constexpr const char* kSubmit = "/gateway.Gateway/Submit";
inline constexpr const char* kCommitStatus = "/gateway.Gateway/CommitStatus";
inline constexpr const char* kChaincodeEvents = "/gateway.Gateway/ChaincodeEvents";
inline constexpr const char* kDeliver = "/protos.Deliver/Deliver";
inline constexpr const char* kDeliverFiltered = "/protos.Deliver/DeliverFiltered";
inline constexpr const char* kDeliverWithPrivateData = "/protos.Deliver/DeliverWithPrivateData";
inline constexpr const char* kDiscover = "/discovery.Discovery/Discover";
// Operators call these at a peer.
inline constexpr const char* kGenerateSnapshot = "/protos.Snapshot/Generate";
inline constexpr const char* kCancelSnapshot = "/protos.Snapshot/Cancel";
inline constexpr const char* kPendingSnapshots = "/protos.Snapshot/QueryPendings";
inline constexpr const char* kHealthCheck = "/grpc.health.v1.Health/Check";
inline constexpr const char* kHealthWatch = "/grpc.health.v1.Health/Watch";
// Peers call these at each other.
inline constexpr const char* kGossipStream = "/gossip.Gossip/GossipStream";
inline constexpr const char* kPing = "/gossip.Gossip/Ping";
inline constexpr const char* kArrivals = "/grapevine.Network/Arrivals";
// An orderer serves these, and so does a peer's relay.
inline constexpr const char* kOrdererDeliver = "/orderer.AtomicBroadcast/Deliver";
inline constexpr const char* kBroadcast = "/orderer.AtomicBroadcast/Broadcast";
// A chaincode registers at its peer, unless it is a service to which the peer connects.
inline constexpr const char* kRegisterChaincode = "/protos.ChaincodeSupport/Register";
inline constexpr const char* kConnectChaincode = "/protos.Chaincode/Connect";
// A probe calls this method, which no server has. Fabric answers UNIMPLEMENTED without work or a log line, whereas it
// logs each call of a method that it has, and closes a connection that sends frequent HTTP/2 pings.
inline constexpr const char* kProbe = "/grapevine.Probe/Probe";

// Returns the text between the two slashes of a method's name.
constexpr std::string_view ServiceOf(std::string_view method) {
  return method.starts_with('/') ? method.substr(1, method.find('/', 1) - 1) : std::string_view();
}
inline constexpr std::string_view kEndorserService = ServiceOf(kProcessProposal);
inline constexpr std::string_view kGatewayService = ServiceOf(kEvaluate);
inline constexpr std::string_view kDeliverService = ServiceOf(kDeliver);
inline constexpr std::string_view kDiscoveryService = ServiceOf(kDiscover);
inline constexpr std::string_view kSnapshotService = ServiceOf(kGenerateSnapshot);
inline constexpr std::string_view kGossipService = ServiceOf(kPing);

}  // namespace grapevine::methods
