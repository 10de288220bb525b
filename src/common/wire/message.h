// The messages of Fabric's gossip protocol as plain C++ values (docs/protocol/messages.md). All functions here are free
// of state and may be called on any thread.
//
// To receive, pass an envelope's payload to DecodeMessage. It is the only way from a remote peer's bytes to these
// types, and it fails with a DecodeError if a required part is missing, so later code need not check. To send, call
// NewMessage, then EncodeMessage or UnsignedEnvelope.
//
// Byte strings share the received buffer. A message that is embedded in another one stays an Envelope: its division
// into payload and signature is checked, but the payload is decoded by the code that needs it, which can skip
// duplicates first.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "wire/decode_error.h"
#include "wire/envelope.h"
#include "wire/pki_id.h"

namespace grapevine::wire {

// Says which peers may see a message. A received message may hold a value that is not listed here.
enum class Tag : std::int32_t {
  kUndefined = 0,
  kEmpty = 1,
  kOrgOnly = 2,
  kChannelOnly = 3,
  kChannelAndOrg = 4,
  kChannelOrOrg = 5
};

// Says what a pull round exchanges. A received message may hold a value that is not listed here.
enum class PullType : std::int32_t { kUndefined = 0, kBlock = 1, kIdentity = 2 };

// Orders the messages of one peer. The incarnation is the time at which the sending component started, and the sequence
// counts up from there. A later incarnation supersedes all messages of an earlier one.
struct PeerTime {
  std::uint64_t incarnation = 0;
  std::uint64_t sequence = 0;

  friend auto operator<=>(const PeerTime&, const PeerTime&) = default;
};

struct Member {
  std::string endpoint{};  // This is the peer's external endpoint, which may be empty.
  base::Bytes metadata{};
  PkiId pki_id{};
};

// A peer's periodic announcement that it is running.
struct AliveMessage {
  Member membership{};
  PeerTime timestamp{};
  base::Bytes identity{};  // The sender includes this only shortly after its start.
};

struct MembershipRequest {
  Envelope self_information{};  // alive message of the requester
};

struct MembershipResponse {
  std::vector<Envelope> alive{};  // alive messages; the responder's own is last
  std::vector<Envelope> dead{};
};

// A block as gossip carries it.
struct BlockPayload {
  std::uint64_t number = 0;
  base::Bytes block{};                      // serialised common.Block
  std::vector<base::Bytes> private_data{};  // serialised gossip.PvtDataPayload; in state responses only
};

struct DataMessage {
  BlockPayload payload{};
};

// A pull round has four messages with the same nonce: the initiator's hello, a digest of what the responder has, the
// initiator's request for what it lacks, and an update with those items.
struct PullHello {
  std::uint64_t nonce = 0;
  PullType type = PullType::kUndefined;
};

struct PullDigest {
  std::uint64_t nonce = 0;
  std::vector<base::Bytes> digests{};  // PKI-IDs, or block numbers in decimal
  PullType type = PullType::kUndefined;
};

struct PullRequest {
  std::uint64_t nonce = 0;
  std::vector<base::Bytes> digests{};
  PullType type = PullType::kUndefined;
};

struct PullUpdate {
  std::uint64_t nonce = 0;
  std::vector<Envelope> data{};  // peer_identity or data_msg
  PullType type = PullType::kUndefined;
};

// The handshake message, which binds a peer's identity to its TLS certificate.
struct ConnEstablish {
  PkiId pki_id{};
  base::Bytes identity{};
  base::Bytes tls_cert_hash{};
  bool probe = false;
};

struct Chaincode {
  std::string name{};
  std::string version{};
  base::Bytes metadata{};
};

struct Properties {
  std::uint64_t ledger_height = 0;
  bool left_channel = false;
  std::vector<Chaincode> chaincodes{};
};

// A peer's announcement of its ledger height and chaincodes in one channel. The MAC identifies the channel without
// revealing its name.
struct StateInfo {
  PeerTime timestamp{};
  PkiId pki_id{};
  base::Bytes channel_mac{};
  std::optional<Properties> properties{};  // absent: no information
};

struct StateInfoSnapshot {
  std::vector<Envelope> elements{};  // state_info
};

struct StateInfoPullRequest {
  base::Bytes channel_mac{};
};

// Requests the blocks from `start` to `end`, both included.
struct StateRequest {
  std::uint64_t start = 0;
  std::uint64_t end = 0;

  // Returns whether a responder answers this request: the range must not be reversed, and must have at most batch_size
  // + 1 blocks. The sum overflows as Fabric's does, so a range at the very end of the 64-bit numbers is refused.
  bool IsServable(std::uint64_t batch_size) const { return start <= end && end <= start + batch_size; }
};

struct StateResponse {
  std::vector<BlockPayload> payloads{};
};

struct LeadershipMessage {
  PkiId pki_id{};
  PeerTime timestamp{};
  bool is_declaration = false;  // otherwise a proposal
};

struct PeerIdentity {
  PkiId pki_id{};
  base::Bytes identity{};  // field `cert`: serialised msp.SerializedIdentity
  base::Bytes metadata{};
};

struct Acknowledgement {
  std::string error{};  // empty: success
};

struct PrivateDataDigest {
  std::string tx_id{};  // empty in reconciliation
  std::string chaincode{};
  std::string collection{};
  std::uint64_t block = 0;
  std::uint64_t tx_in_block = 0;

  friend auto operator<=>(const PrivateDataDigest&, const PrivateDataDigest&) = default;
};

struct PrivateDataRequest {
  std::vector<PrivateDataDigest> digests{};
};

struct PrivateDataElement {
  PrivateDataDigest digest{};
  std::vector<base::Bytes> rwsets{};  // serialised kvrwset.KVRWSet
};

struct PrivateDataResponse {
  std::vector<PrivateDataElement> elements{};
};

// Pushes private data at endorsement. If the message came without a payload, all fields are empty; it is still decoded,
// because the receiver has to answer it.
struct PrivateDataMessage {
  std::string collection{};
  std::string chaincode{};
  std::string tx_id{};
  base::Bytes rwset{};  // serialised kvrwset.KVRWSet
  std::uint64_t simulation_height = 0;
  base::Bytes collection_configs{};  // serialised protos.CollectionConfigPackage; not decoded here
};

// Current peers do not send this message.
struct Empty {};

// The variant has one alternative for each member of the oneof `content`, in the order of their field numbers 5 to 25.
using Content = std::variant<AliveMessage, MembershipRequest, MembershipResponse, DataMessage, PullHello, PullDigest,
                             PullRequest, PullUpdate, Empty, ConnEstablish, StateInfo, StateInfoSnapshot,
                             StateInfoPullRequest, StateRequest, StateResponse, LeadershipMessage, PeerIdentity,
                             Acknowledgement, PrivateDataRequest, PrivateDataResponse, PrivateDataMessage>;

struct Message {
  std::uint64_t nonce = 0;
  std::string channel{};  // This is empty if the message is not about a channel, or names it only by a MAC.
  Tag tag = Tag::kUndefined;
  Content content{};

  // Returns the content if it is a T, and null otherwise.
  template <typename T>
  const T* As() const {
    return std::get_if<T>(&content);
  }
};

// Limits the memory that one message can make its receiver allocate.
struct DecodeLimits {
  std::size_t max_elements = 100000;  // all lists of one message together
};

// Decodes and validates the payload of an envelope. The result shares the payload's buffer.
std::expected<Message, DecodeError> DecodeMessage(const base::Bytes& payload, const DecodeLimits& limits = {});
// Decodes like DecodeMessage, but into `message`, which must be newly constructed and is unusable after an error.
std::expected<void, DecodeError> DecodeInto(Message& message, const base::Bytes& payload,
                                            const DecodeLimits& limits = {});

// Returns a message with the tag that Fabric's peers use for this content.
Message NewMessage(Content content, std::string channel = {}, std::uint64_t nonce = 0);
// Returns the payload for an envelope. Fields are in ascending order, and default values are left out.
base::Bytes EncodeMessage(const Message& message);
// Encodes the message into an envelope without a signature, for the message types that are not signed.
Envelope UnsignedEnvelope(const Message& message);

// Returns the content's field name in the protobuf schema, such as "alive_msg".
const char* TypeName(const Content& content);

}  // namespace grapevine::wire
