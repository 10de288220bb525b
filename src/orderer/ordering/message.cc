#include "ordering/message.h"

#include "common/common.pb.h"
#include "ordering/decode.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::ordering {

namespace {

constexpr std::uint32_t kEnvelopePayloadField = 1;
constexpr std::uint32_t kEnvelopeSignatureField = 2;

std::unexpected<Answer> WithoutChannel(const std::string& reason) {
  return Refuse(Status::kBadRequest, "could not determine channel ID: " + reason);
}

}  // namespace

bool Message::is_config_update() const { return type == ::common::CONFIG_UPDATE; }

Checked<Message> ParseMessage(base::ByteView envelope) {
  ::common::Envelope outer;
  if (!Decode(envelope, outer)) return WithoutChannel(fmt::format("error unmarshalling Envelope: {}", kMalformed));
  ::common::Payload payload;
  if (!Decode(outer.payload(), payload)) {
    return WithoutChannel(fmt::format("error unmarshalling Payload: {}", kMalformed));
  }
  if (!payload.has_header()) return WithoutChannel("header not set");
  if (payload.header().channel_header().empty()) return WithoutChannel("channel header not set");
  ::common::ChannelHeader channel_header;
  if (!Decode(payload.header().channel_header(), channel_header)) {
    return WithoutChannel(
        fmt::format("error unmarshalling channel header: error unmarshalling ChannelHeader: {}", kMalformed));
  }

  Message message;
  message.envelope = base::Bytes(outer.SerializeAsString());
  for (wire::FieldReader reader(message.envelope); reader.Next();) {
    const wire::Field& field = reader.field();
    if (field.IsBytes(kEnvelopePayloadField)) message.payload = message.envelope.Slice(field.bytes);
    if (field.IsBytes(kEnvelopeSignatureField)) message.signature = message.envelope.Slice(field.bytes);
  }
  if (::common::SignatureHeader header; Decode(payload.header().signature_header(), header)) {
    message.creator = base::Bytes::Copy(header.creator());
  }
  message.type = channel_header.type();
  message.channel = channel_header.channel_id();
  return message;
}

base::Bytes EncodeAnswer(const Answer& answer) {
  return base::Bytes(
      wire::FieldWriter().Integer(1, static_cast<std::uint64_t>(answer.status)).Bytes(2, answer.info).Take());
}

}  // namespace grapevine::ordering
