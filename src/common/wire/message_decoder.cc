#include <utility>

#include "wire/field_reader.h"
#include "wire/message.h"

namespace grapevine::wire {

namespace {

// Decodes one message. Read merges an encoding into a value, so that a message field that occurs twice means what
// protocol buffers say; each ReadField takes one field of its type; each Finish checks the required parts once
// everything is read. All return false and set error_ for what is malformed.
class Decoder {
 public:
  // `message` must be new.
  Decoder(const base::Bytes& buffer, const DecodeLimits& limits, Message& message)
      : buffer_(buffer), limits_(limits), message_(message) {}

  std::expected<void, DecodeError> Decode() {
    FieldReader reader(buffer_);
    while (reader.Next()) {
      const Field& field = reader.field();
      if (field.IsVarint(1)) {
        message_.nonce = field.integer;
      } else if (field.IsBytes(2)) {
        message_.channel = field.bytes;
      } else if (field.IsVarint(3)) {
        message_.tag = static_cast<Tag>(static_cast<std::int32_t>(field.integer));
      } else if (field.type == WireType::kBytes && !ReadContent(field.number, field.bytes)) {
        return std::unexpected(error_);
      }
    }
    if (reader.malformed()) return std::unexpected(DecodeError::kMalformedMessage);
    if (!has_content_) return std::unexpected(DecodeError::kNoContent);
    if (!std::visit([this](auto& content) { return Finish(content); }, message_.content)) {
      return std::unexpected(error_);
    }
    return {};
  }

 private:
  // Parts of the content that Finish asks for.
  struct Seen {
    bool membership = false;
    bool timestamp = false;
    bool payload = false;
    bool self_information = false;
    bool digest = false;  // in the element that is being read
    base::ByteView pki_id;
  };

  bool Refuse(DecodeError error) {
    error_ = error;
    return false;
  }
  template <typename T>
  bool Read(base::ByteView encoded, T& value) {
    FieldReader reader(encoded);
    while (reader.Next()) {
      if (!ReadField(reader.field(), value)) return false;
    }
    return !reader.malformed() || Refuse(DecodeError::kMalformedMessage);
  }

  // Fields 5 to 25 are the alternatives of Content, in order; others are unknown.
  template <std::size_t kIndex = 0>
  bool ReadContent(std::uint32_t number, base::ByteView encoded) {
    if constexpr (kIndex == std::variant_size_v<Content>) {
      return true;
    } else {
      return number == 5 + kIndex ? ReadAs<kIndex>(encoded) : ReadContent<kIndex + 1>(number, encoded);
    }
  }

  template <std::size_t kIndex>
  bool ReadAs(base::ByteView encoded) {
    has_content_ = true;
    if (message_.content.index() != kIndex) {
      message_.content.emplace<kIndex>();
      seen_ = {};
    }
    return Read(encoded, std::get<kIndex>(message_.content));
  }

  base::Bytes Slice(base::ByteView part) const { return buffer_.Slice(part); }

  bool Text(base::ByteView bytes, std::string& text) {
    if (!IsUtf8(bytes)) return Refuse(DecodeError::kMalformedMessage);
    text = bytes;
    return true;
  }

  bool CountElement() { return ++elements_ <= limits_.max_elements || Refuse(DecodeError::kTooManyElements); }

  bool AddBytes(base::ByteView element, std::vector<base::Bytes>& list) {
    if (!CountElement()) return false;
    list.push_back(Slice(element));
    return true;
  }

  bool ReadEnvelope(base::ByteView encoded, Envelope& out) {
    return out.Read(Slice(encoded)) || Refuse(DecodeError::kMalformedMessage);
  }

  bool AddEnvelope(base::ByteView element, std::vector<Envelope>& list) {
    return CountElement() && ReadEnvelope(element, list.emplace_back());
  }

  template <typename T>
  bool Add(base::ByteView element, std::vector<T>& list) {
    return CountElement() && Read(element, list.emplace_back());
  }

  // Reads a message that Finish requires, and notes that it is there, even if it has no field.
  template <typename T>
  bool ReadRequired(base::ByteView encoded, T& value, bool& seen) {
    seen = true;
    return Read(encoded, value);
  }

  bool ReadField(const Field& field, PeerTime& time) {
    if (field.IsVarint(1)) time.incarnation = field.integer;
    if (field.IsVarint(2)) time.sequence = field.integer;
    return true;
  }

  bool ReadField(const Field& field, Member& member) {
    if (field.IsBytes(1)) return Text(field.bytes, member.endpoint);
    if (field.IsBytes(2)) member.metadata = Slice(field.bytes);
    if (field.IsBytes(3)) seen_.pki_id = field.bytes;
    return true;
  }

  bool ReadField(const Field& field, AliveMessage& alive) {
    if (field.IsBytes(1)) return ReadRequired(field.bytes, alive.membership, seen_.membership);
    if (field.IsBytes(2)) return ReadRequired(field.bytes, alive.timestamp, seen_.timestamp);
    if (field.IsBytes(4)) alive.identity = Slice(field.bytes);
    return true;
  }

  bool ReadField(const Field& field, MembershipRequest& request) {
    if (!field.IsBytes(1)) return true;
    seen_.self_information = true;
    request.self_information = Envelope();  // not merged: the last one counts
    return ReadEnvelope(field.bytes, request.self_information);
  }

  bool ReadField(const Field& field, MembershipResponse& response) {
    if (field.IsBytes(1)) return AddEnvelope(field.bytes, response.alive);
    if (field.IsBytes(2)) return AddEnvelope(field.bytes, response.dead);
    return true;
  }

  bool ReadField(const Field& field, BlockPayload& payload) {
    if (field.IsVarint(1)) payload.number = field.integer;
    if (field.IsBytes(2)) payload.block = Slice(field.bytes);
    if (field.IsBytes(3)) return AddBytes(field.bytes, payload.private_data);
    return true;
  }

  bool ReadField(const Field& field, DataMessage& data) {
    return !field.IsBytes(1) || ReadRequired(field.bytes, data.payload, seen_.payload);
  }

  // Reads the fields that all four pull messages have.
  template <typename T>
  static bool ReadPullField(const Field& field, T& pull) {
    if (field.IsVarint(1)) pull.nonce = field.integer;
    if (field.IsVarint(3)) pull.type = static_cast<PullType>(static_cast<std::int32_t>(field.integer));
    return true;
  }

  static bool ReadField(const Field& field, PullHello& hello) { return ReadPullField(field, hello); }

  bool ReadField(const Field& field, PullDigest& digest) {
    return field.IsBytes(2) ? AddBytes(field.bytes, digest.digests) : ReadPullField(field, digest);
  }

  bool ReadField(const Field& field, PullRequest& request) {
    return field.IsBytes(2) ? AddBytes(field.bytes, request.digests) : ReadPullField(field, request);
  }

  bool ReadField(const Field& field, PullUpdate& update) {
    return field.IsBytes(2) ? AddEnvelope(field.bytes, update.data) : ReadPullField(field, update);
  }

  static bool ReadField(const Field&, Empty&) { return true; }

  bool ReadField(const Field& field, ConnEstablish& conn) {
    if (field.IsBytes(1)) seen_.pki_id = field.bytes;
    if (field.IsBytes(2)) conn.identity = Slice(field.bytes);
    if (field.IsBytes(3)) conn.tls_cert_hash = Slice(field.bytes);
    if (field.IsVarint(4)) conn.probe = field.integer != 0;
    return true;
  }

  bool ReadField(const Field& field, Chaincode& chaincode) {
    if (field.IsBytes(1)) return Text(field.bytes, chaincode.name);
    if (field.IsBytes(2)) return Text(field.bytes, chaincode.version);
    if (field.IsBytes(3)) chaincode.metadata = Slice(field.bytes);
    return true;
  }

  bool ReadField(const Field& field, Properties& properties) {
    if (field.IsVarint(1)) properties.ledger_height = field.integer;
    if (field.IsVarint(2)) properties.left_channel = field.integer != 0;
    if (field.IsBytes(3)) return Add(field.bytes, properties.chaincodes);
    return true;
  }

  bool ReadField(const Field& field, StateInfo& info) {
    if (field.IsBytes(2)) return ReadRequired(field.bytes, info.timestamp, seen_.timestamp);
    if (field.IsBytes(3)) seen_.pki_id = field.bytes;
    if (field.IsBytes(4)) info.channel_mac = Slice(field.bytes);
    if (field.IsBytes(5)) return Read(field.bytes, info.properties ? *info.properties : info.properties.emplace());
    return true;
  }

  bool ReadField(const Field& field, StateInfoSnapshot& snapshot) {
    return !field.IsBytes(1) || AddEnvelope(field.bytes, snapshot.elements);
  }

  bool ReadField(const Field& field, StateInfoPullRequest& request) {
    if (field.IsBytes(1)) request.channel_mac = Slice(field.bytes);
    return true;
  }

  bool ReadField(const Field& field, StateRequest& request) {
    if (field.IsVarint(1)) request.start = field.integer;
    if (field.IsVarint(2)) request.end = field.integer;
    return true;
  }

  bool ReadField(const Field& field, StateResponse& response) {
    return !field.IsBytes(1) || Add(field.bytes, response.payloads);
  }

  bool ReadField(const Field& field, LeadershipMessage& leadership) {
    if (field.IsBytes(1)) seen_.pki_id = field.bytes;
    if (field.IsBytes(2)) return ReadRequired(field.bytes, leadership.timestamp, seen_.timestamp);
    if (field.IsVarint(3)) leadership.is_declaration = field.integer != 0;
    return true;
  }

  bool ReadField(const Field& field, PeerIdentity& identity) {
    if (field.IsBytes(1)) seen_.pki_id = field.bytes;
    if (field.IsBytes(2)) identity.identity = Slice(field.bytes);
    if (field.IsBytes(3)) identity.metadata = Slice(field.bytes);
    return true;
  }

  bool ReadField(const Field& field, Acknowledgement& ack) { return !field.IsBytes(1) || Text(field.bytes, ack.error); }

  bool ReadField(const Field& field, PrivateDataDigest& digest) {
    if (field.IsBytes(1)) return Text(field.bytes, digest.tx_id);
    if (field.IsBytes(2)) return Text(field.bytes, digest.chaincode);
    if (field.IsBytes(3)) return Text(field.bytes, digest.collection);
    if (field.IsVarint(4)) digest.block = field.integer;
    if (field.IsVarint(5)) digest.tx_in_block = field.integer;
    return true;
  }

  bool ReadField(const Field& field, PrivateDataRequest& request) {
    return !field.IsBytes(1) || Add(field.bytes, request.digests);
  }

  bool ReadField(const Field& field, PrivateDataElement& element) {
    if (field.IsBytes(1)) return ReadRequired(field.bytes, element.digest, seen_.digest);
    if (field.IsBytes(2)) return AddBytes(field.bytes, element.rwsets);
    return true;
  }

  bool ReadField(const Field& field, PrivateDataResponse& response) {
    if (!field.IsBytes(1)) return true;
    if (!Add(field.bytes, response.elements)) return false;
    if (!std::exchange(seen_.digest, false)) every_element_has_digest_ = false;
    return true;
  }

  // The fields of a PrivateDataMessage stand one level deeper on the wire.
  struct PrivatePayload {
    PrivateDataMessage& message;
  };

  bool ReadField(const Field& field, PrivateDataMessage& message) {
    PrivatePayload payload{message};
    return !field.IsBytes(1) || Read(field.bytes, payload);
  }

  bool ReadField(const Field& field, PrivatePayload& payload) {
    if (field.IsBytes(1)) return Text(field.bytes, payload.message.collection);
    if (field.IsBytes(2)) return Text(field.bytes, payload.message.chaincode);
    if (field.IsBytes(3)) return Text(field.bytes, payload.message.tx_id);
    if (field.IsBytes(4)) payload.message.rwset = Slice(field.bytes);
    if (field.IsVarint(5)) payload.message.simulation_height = field.integer;
    if (field.IsBytes(6)) payload.message.collection_configs = Slice(field.bytes);
    return true;
  }

  bool FinishPkiId(PkiId& out) {
    if (seen_.pki_id.empty()) return Refuse(DecodeError::kNoPkiId);
    const auto pki_id = PkiId::From(seen_.pki_id);
    if (!pki_id) return Refuse(DecodeError::kBadPkiId);
    out = *pki_id;
    return true;
  }
  bool FinishTimestamp() { return seen_.timestamp || Refuse(DecodeError::kNoTimestamp); }

  bool Finish(AliveMessage& alive) {
    if (!seen_.membership) return Refuse(DecodeError::kNoMembership);
    return FinishTimestamp() && FinishPkiId(alive.membership.pki_id);
  }
  bool Finish(MembershipRequest&) { return seen_.self_information || Refuse(DecodeError::kNoSelfInformation); }
  bool Finish(DataMessage&) { return seen_.payload || Refuse(DecodeError::kNoPayload); }
  bool Finish(PrivateDataResponse&) { return every_element_has_digest_ || Refuse(DecodeError::kNoDigest); }
  bool Finish(ConnEstablish& conn) {
    return FinishPkiId(conn.pki_id) && (!conn.identity.empty() || Refuse(DecodeError::kNoIdentity));
  }
  bool Finish(StateInfo& info) { return FinishTimestamp() && FinishPkiId(info.pki_id); }
  bool Finish(LeadershipMessage& leadership) { return FinishTimestamp() && FinishPkiId(leadership.pki_id); }
  bool Finish(PeerIdentity& identity) {
    return FinishPkiId(identity.pki_id) && (!identity.identity.empty() || Refuse(DecodeError::kNoIdentity));
  }
  template <typename T>
  bool Finish(T&) {
    return true;
  }

  const base::Bytes& buffer_;
  const DecodeLimits& limits_;
  Message& message_;
  bool has_content_ = false;
  Seen seen_;
  bool every_element_has_digest_ = true;
  std::size_t elements_ = 0;
  DecodeError error_ = DecodeError::kMalformedMessage;
};

}  // namespace

std::expected<void, DecodeError> DecodeInto(Message& message, const base::Bytes& payload, const DecodeLimits& limits) {
  return Decoder(payload, limits, message).Decode();
}

std::expected<Message, DecodeError> DecodeMessage(const base::Bytes& payload, const DecodeLimits& limits) {
  std::expected<Message, DecodeError> message;
  const auto decoded = DecodeInto(*message, payload, limits);
  if (!decoded) message = std::unexpected(decoded.error());
  return message;
}

}  // namespace grapevine::wire
