// Sends a request for a snapshot, whole and with an administrator's signature. Only the signed one can have an effect.
#include "connected_client.h"
#include "msp/msp_folder.h"
#include "services/queries/snapshot_service.h"
#include "testnet/network.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

namespace {

struct CountedSnapshotRequests final : services::SnapshotRequests {
  void Submit(std::uint64_t /*block*/, Done done) override {
    ++count;
    done({});
  }
  void Cancel(std::uint64_t block, Done done) override { Submit(block, std::move(done)); }
  std::vector<std::uint64_t> Pending() const override { return {}; }

  int count = 0;
};

const testnet::Network& SnapshotNetwork() {
  static const testnet::Network network{{.organizations = 1, .peers = 1}};
  return network;
}

}  // namespace

std::vector<std::string> Seeds() {
  const std::string header =
      wire::FieldWriter().Bytes(1, SnapshotNetwork().organizations()[0].admin().SerializedIdentity()).Take();
  return {wire::FieldWriter().Bytes(1, header).Bytes(2, "mychannel").Integer(3, 7).Take()};
}

bool Fuzz(std::string_view input) {
  const testnet::Organization& own = SnapshotNetwork().organizations()[0];
  static const msp::MspPtr local = msp::LoadLocalMsp(testnet::LocalMspFolder(own, own.nodes[0]), own.msp_id,
                                                     msp::MspVersion::kV1_4_3, SnapshotNetwork().config().not_before)
                                       .value()
                                       .msp;
  ConnectedClient client;
  CountedSnapshotRequests requests;
  const services::SnapshotService service(client.peer.environment(), client.peer.server(), local,
                                          [&](const std::string& channel) {
                                            Require(!channel.empty(), "a request names a channel");
                                            return &requests;
                                          });
  constexpr char kMethod[] = "/protos.Snapshot/Generate";
  Require(!client.Call(kMethod, input).status.ok() && requests.count == 0, "an unsigned request has no effect");
  const std::string signed_request = wire::FieldWriter().Bytes(1, input).Bytes(2, own.admin().key.Sign(input)).Take();
  const bool is_accepted = client.Call(kMethod, signed_request).status.ok();
  Require(requests.count == (is_accepted ? 1 : 0), "the answer says whether the request was taken");
  return is_accepted;
}

}  // namespace grapevine::fuzz
