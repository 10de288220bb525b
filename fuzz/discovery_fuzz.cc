// Sends a discovery request, whole and with an administrator's signature. Each query gets a result, nothing is
// disclosed without the signature, and hidden peers are never named.
#include "connected_client.h"
#include "ledger/varint.h"
#include "msp/msp_folder.h"
#include "services/defined_chaincodes.h"
#include "services/discovery/discovery.h"
#include "services/given_members.h"
#include "testnet/block_maker.h"

namespace grapevine::fuzz {

namespace {

constexpr char kHiddenPeer[] = "the alive message of a hidden peer";

std::string Field(std::uint32_t number, base::ByteView content) {
  return wire::FieldWriter().Element(number, content).Take();
}

std::vector<base::ByteView> Elements(base::ByteView message, std::uint32_t number) {
  std::vector<base::ByteView> elements;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().IsBytes(number)) elements.push_back(reader.field().bytes);
  }
  return elements;
}

std::string FirstOrganization() { return services::MembersOf({"Org1MSP"}).SerializeAsString(); }

struct DiscoveryClient : ConnectedClient {
  DiscoveryClient() {
    chain.Add(testnet::BlockMaker(network, testnet::LoopbackChannel(network, 17050)).genesis());
    const std::string collection = Field(1, "prices") + Field(2, Field(1, FirstOrganization()));
    DefineChaincode(chain, "a", 1, services::ReferenceTo("/Channel/Application/Endorsement"));
    DefineChaincode(chain, "b", 1, services::SignedByMembersOf({"Org1MSP", "Org2MSP"}), Field(1, Field(1, collection)));
    for (std::size_t i = 0; i < 4; ++i) {
      const testnet::Member& member = network.peer(i / 2, i % 2);
      members.members.push_back({.organization = member.msp_id,
                                 .identity = member.SerializedIdentity(),
                                 .endpoint = member.name,
                                 .external_endpoint = i == 1 ? "" : member.name,
                                 .chaincodes = {{"a", "1", {}}, {"b", "1", {}}},
                                 .alive = base::Bytes(i == 1 ? kHiddenPeer : "alive")});
    }
  }

  // Returns whether any result is not an error.
  bool Ask(base::ByteView request) {
    const base::UnaryResult answer = Call("/discovery.Discovery/Discover", request);
    Require(answer.status.ok() || answer.status.code == base::StatusCode::kInvalidArgument,
            "only a malformed request fails");
    if (!answer.status.ok()) return false;
    auto results = Elements(answer.response, 1);
    // Protobuf's library also accepts some overlong tags, at which FieldReader stops.
    Require(results.size() >= Elements(ledger::BytesField(request, 1), 2).size(), "each query gets a result");
    std::erase_if(results, [](base::ByteView result) {
      const base::ByteView error = ledger::BytesField(ledger::BytesField(result, 1), 1);
      Require(wire::IsUtf8(error), "clients can decode the error");
      Require(!error.empty() || !result.contains(kHiddenPeer), "hidden peers are not named");
      return !error.empty();
    });
    return !results.empty();
  }

  const testnet::Network network{testnet::NetworkConfig()};
  const testnet::Organization& own = network.organizations().front();
  const msp::LocalMsp local = msp::LoadLocalMsp(testnet::LocalMspFolder(own, own.nodes[0]), own.msp_id,
                                                msp::MspVersion::kV1_4_3, peer.executor().WallNow())
                                  .value();
  services::ValidatedChain chain{peer.environment()};
  services::GivenMembers members;
  services::GivenChannels channels{"mychannel", chain};
  services::Discovery service{peer.environment(), peer.server(), local.msp, {channels, members}};
};

}  // namespace

std::vector<std::string> Seeds() {
  const auto query = [](std::uint32_t kind, base::ByteView content) {
    return Field(2, Field(1, "mychannel") + Field(kind, content));
  };
  std::vector<std::string> seeds = {Field(2, Field(5, "")), query(2, ""), query(3, "")};
  for (const std::string& call : {Field(1, "a") + Field(5, FirstOrganization()), Field(1, "b") + Field(2, "prices"),
                                  Field(1, "b") + Field(2, "_implicit_org_Org2MSP") + "\x18\x01\x20\x01"}) {
    for (const std::uint32_t kind : {3, 4})
      seeds.push_back(query(kind, Field(1, Field(1, call) + Field(1, Field(1, "b")))));
  }
  return seeds;
}

bool Fuzz(std::string_view input) {
  static DiscoveryClient client;
  const testnet::Member& admin = client.own.admin();
  const std::string payload = Field(1, Field(1, admin.SerializedIdentity())).append(input);
  Require(!client.Ask(input) && !client.Ask(Field(1, payload)), "nothing is disclosed without a signature");
  return client.Ask(Field(1, payload) + Field(2, admin.key.Sign(payload)));
}

}  // namespace grapevine::fuzz
