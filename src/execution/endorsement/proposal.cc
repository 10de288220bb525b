#include "endorsement/proposal.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <span>
#include <utility>

#include "base/utc_time.h"
#include "common/common.pb.h"
#include "endorsement/access.h"
#include "endorsement/admission.h"
#include "endorsement/proposal_form.h"
#include "msp/certificate.h"
#include "msp/serialized_identity.h"
#include "peer/endorser.pb.h"
#include "validation/known_identities.h"
#include "validation/transaction.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"
#include "wire/in_place.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::Result;

namespace {

// What a proposal consists of.
struct Parts {
  // These lie within the signed proposal. Its outer messages only have two byte fields each, and are read in place.
  ByteView proposal;
  ByteView signature;
  ByteView header;
  ByteView payload_bytes;
  ByteView channel_header;
  ByteView signature_header;
  ByteView creator;
  ByteView nonce;

  // These are the fields of the channel header and of the invocation.
  std::int32_t type = 0;
  std::int64_t seconds = 0;
  std::uint64_t epoch = 0;
  ByteView channel;
  ByteView transaction_id;
  ByteView chaincode;
  ByteView invocation_bytes;
  ByteView invoked_chaincode;
  ByteView input;

  // These messages own the fields above.
  base::Bytes channel_message;
  base::Bytes extension;
  base::Bytes payload;
  base::Bytes invocation;
};

using Problem = std::expected<void, Refusal>;

std::unexpected<Refusal> Refuse(std::string message) {
  return std::unexpected(Refusal{.is_status = true, .message = std::move(message)});
}

// `what` is the name of the message in Go; `before` stands in front of it.
std::unexpected<Refusal> RefuseEncoding(const base::Error& error, const char* what, const char* before = "") {
  return Refuse(fmt::format("{}error unmarshalling {}: {}", before, what, error.message));
}

// Reads a message that consists of the byte fields 1 and 2.
Problem Split(ByteView bytes, ByteView& first, ByteView& second, const char* what, const char* before = "") {
  const auto fields = wire::ReadFlat(bytes);
  if (!fields) return RefuseEncoding(fields.error(), what, before);
  first = fields->bytes[1];
  second = fields->bytes[2];
  return {};
}

// Reads a part of a proposal whose signature is not verified yet.
template <typename Message>
Result<wire::FlatMessage> ReadUnsigned(base::Bytes& bytes) {
  constexpr std::size_t kMaxUnusualFields = 10'000;
  return wire::ReadInPlace(Message::default_instance(), bytes, kMaxUnusualFields);
}

// Formats a duration of a second or more as Go does.
std::string Period(base::Duration period) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(period).count();
  constexpr std::int64_t kMinute = 60;
  constexpr std::int64_t kHour = 60 * kMinute;
  std::string text = seconds >= kHour ? fmt::format("{}h", seconds / kHour) : "";
  if (seconds >= kMinute) text += fmt::format("{}m", seconds % kHour / kMinute);
  return text + fmt::format("{}s", seconds % kMinute);
}

// Whether the certificate has expired; of one that cannot be read it is said later what is wrong.
Problem CheckExpiry(ByteView creator, const ProposalTerms& terms) {
  constexpr char kExpired[] = "proposal client identity expired";
  msp::IdentityPtr known = terms.known.serialized == creator ? terms.known.identity : nullptr;
  if (known == nullptr && terms.config != nullptr) {
    known = validation::DeserializeKnown(terms.config->msp_manager(), creator).value_or(nullptr);
  }
  if (known != nullptr) return known->not_after() < terms.now ? Refuse(kExpired) : Problem();
  const auto identity = msp::ParseSerializedIdentity(creator);
  if (!identity) return {};
  const auto certificate = msp::Certificate::FromPem(identity->id_bytes);
  if (certificate && (*certificate)->not_after() < terms.now) return Refuse(kExpired);
  return {};
}

Problem CheckTime(std::int64_t stated, const ProposalTerms& terms) {
  // Times are compared in seconds: a client may state years that nanoseconds cannot represent.
  const auto since_1970 = [](base::WallTime time) {
    return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
  };
  if (stated >= since_1970(terms.now - terms.time_window) && stated <= since_1970(terms.now + terms.time_window)) {
    return {};
  }
  constexpr std::int64_t kLast = 9'223'372'036;  // the last second that nanoseconds reach
  const base::WallTime shown{std::chrono::seconds(std::clamp<std::int64_t>(stated, 0, kLast))};
  return Refuse(
      fmt::format("request unauthorized due to incorrect timestamp {}, peer time {}, peer.authentication.timewindow {}",
                  base::FormatRfc3339(shown), base::FormatRfc3339(terms.now), Period(terms.time_window)));
}

// Decodes the headers. The timestamp is checked only if there are `terms`.
Problem DecodeHeaders(const base::Bytes& bytes, const ProposalTerms* terms, Parts& parts) {
  Problem read = Split(bytes, parts.proposal, parts.signature, "SignedProposal");
  if (read) read = Split(parts.proposal, parts.header, parts.payload_bytes, "Proposal", "failed parsing proposal: ");
  if (read)
    read = Split(parts.header, parts.channel_header, parts.signature_header, "Header", "failed parsing header: ");
  if (read) {
    read = Split(parts.signature_header, parts.creator, parts.nonce, "SignatureHeader",
                 "failed parsing signature header: ");
  }
  if (read && terms != nullptr && terms->refuses_expired) read = CheckExpiry(parts.creator, *terms);
  if (!read) return read;
  const bool has_window = terms != nullptr && terms->time_window > base::Duration::zero();
  parts.channel_message = bytes.Slice(parts.channel_header);
  const auto header = ReadUnsigned<::common::ChannelHeader>(parts.channel_message);
  if (!header)
    return RefuseEncoding(header.error(), "ChannelHeader", has_window ? "failed parsing channel header: " : "");
  parts.type = static_cast<std::int32_t>(header->integers[1]);
  parts.seconds = static_cast<std::int64_t>(wire::ReadChecked(header->bytes[3]).integers[1]);
  parts.channel = header->bytes[4];
  parts.transaction_id = header->bytes[5];
  parts.epoch = header->integers[6];
  parts.extension = parts.channel_message.Slice(header->bytes[7]);
  parts.payload = bytes.Slice(parts.payload_bytes);
  return has_window ? CheckTime(parts.seconds, *terms) : Problem();
}

ByteView NameInId(ByteView chaincode_id) {
  return wire::ReadChecked(chaincode_id).bytes[protos::ChaincodeID::kNameFieldNumber];
}

Problem DecodeInvocation(Parts& parts) {
  const auto extension = ReadUnsigned<protos::ChaincodeHeaderExtension>(parts.extension);
  if (!extension) return RefuseEncoding(extension.error(), "ChaincodeHeaderExtension");
  if (!wire::IsPresent(extension->bytes[2])) return Refuse("ChaincodeHeaderExtension.ChaincodeId is nil");
  parts.chaincode = NameInId(extension->bytes[2]);
  if (parts.chaincode.empty()) return Refuse("ChaincodeHeaderExtension.ChaincodeId.Name is empty");
  const auto payload = ReadUnsigned<protos::ChaincodeProposalPayload>(parts.payload);
  if (!payload) return RefuseEncoding(payload.error(), "ChaincodeProposalPayload");
  parts.invocation_bytes = payload->bytes[1];
  parts.invocation = parts.payload.Slice(parts.invocation_bytes);
  const auto invocation = ReadUnsigned<protos::ChaincodeInvocationSpec>(parts.invocation);
  if (!invocation) return RefuseEncoding(invocation.error(), "ChaincodeInvocationSpec");
  if (!wire::IsPresent(invocation->bytes[1])) return Refuse("chaincode invocation spec did not contain chaincode spec");
  const wire::FlatMessage spec = wire::ReadChecked(invocation->bytes[1]);
  parts.invoked_chaincode = NameInId(spec.bytes[2]);
  parts.input = spec.bytes[3];
  return wire::IsPresent(parts.input) ? Problem() : Refuse("chaincode input did not contain any input");
}

Result<void> CheckHeaders(const Parts& parts) {
  constexpr auto kInvalid = base::ErrorCode::kInvalid;
  const int type = parts.type;
  if (type != ::common::ENDORSER_TRANSACTION && type != ::common::CONFIG) {
    return base::Fail(kInvalid, "invalid header type {}",
                      ::common::HeaderType_IsValid(type)
                          ? ::common::HeaderType_Name(static_cast<::common::HeaderType>(type))
                          : std::to_string(type));
  }
  if (parts.epoch != 0) return base::Fail(kInvalid, "epoch is non-zero");
  if (parts.nonce.empty()) return base::Fail(kInvalid, "nonce is empty");
  if (parts.creator.empty()) return base::Fail(kInvalid, "creator is empty");
  const std::string expected = validation::ComputeTransactionId(parts.nonce, parts.creator);
  if (parts.transaction_id != expected) {
    return base::Fail(kInvalid, "incorrectly computed txid '{}' -- expected '{}'", parts.transaction_id, expected);
  }
  if (parts.signature.empty()) return base::Fail(kInvalid, "empty signature bytes");
  return {};
}

Result<void> DecodeAndCheckForm(const base::Bytes& signed_proposal, Parts& parts) {
  Problem decoded = DecodeHeaders(signed_proposal, nullptr, parts);
  if (decoded) decoded = DecodeInvocation(parts);
  if (!decoded) return base::Fail(base::ErrorCode::kInvalid, "{}", decoded.error().message);
  return CheckHeaders(parts);
}

// The creator of a proposal for a channel must belong to one of its organisations; without a channel, to the peer's
// own.
Result<msp::IdentityPtr> FindCreator(const ProposalTerms& terms, ByteView identity) {
  if (terms.known.identity != nullptr && terms.known.serialized == identity) return IdentityOf(terms.known);
  return terms.config == nullptr ? FindMember(*terms.own, identity)
                                 : validation::DeserializeKnown(terms.config->msp_manager(), identity);
}

std::expected<msp::IdentityPtr, Refusal> CheckCreator(const ProposalTerms& terms, ByteView channel,
                                                      const msp::SignedData& request) {
  const auto deny = [&](const std::string& organization, std::string cause) {
    return std::unexpected(Refusal{
        .is_status = true,
        .message =
            fmt::format("error validating proposal: access denied: channel [{}] creator org {}", channel, organization),
        .cause = std::move(cause)});
  };
  auto creator = FindCreator(terms, request.identity);
  if (!creator) return deny("unknown, creator is malformed", creator.error().message);
  Result<void> good = (*creator)->validation();
  if (good) good = (*creator)->Verify(request.data, request.signature);
  if (!good) return deny("[" + (*creator)->msp_id() + "]", good.error().message);
  return std::move(*creator);
}

msp::SignedData SignedDataOf(const base::Bytes& signed_proposal, const Parts& parts) {
  return {.data = signed_proposal.Slice(parts.proposal),
          .identity = base::Bytes::Copy(parts.creator),
          .signature = signed_proposal.Slice(parts.signature)};
}

// Decodes the arguments, which can take many times their size.
Proposal Assemble(const base::Bytes& signed_proposal, const Parts& parts, msp::SignedData request, bool needs_hash) {
  Proposal proposal{
      .bytes = signed_proposal,
      .channel = std::string(parts.channel),
      .transaction_id = std::string(parts.transaction_id),
      .chaincode = std::string(parts.chaincode),
      .invoked_chaincode = std::string(parts.invoked_chaincode),
      .input = {},
      .request = std::move(request),
      .creator = nullptr,
      .access = {},
      .hash = {},
      .seconds = parts.seconds,
  };
  proposal.input.ParseFromArray(parts.input.data(), static_cast<int>(parts.input.size()));  // It has been checked.
  proposal.input.clear_decorations();
  if (needs_hash) {
    const std::string tag = wire::FieldWriter().Header(1, parts.invocation_bytes.size()).Take();
    proposal.hash = crypto::Sha256({parts.channel_header, parts.signature_header, tag, parts.invocation_bytes});
  }
  return proposal;
}

Problem CheckJoined(ByteView channel, const ProposalTerms& terms) {
  if (channel.empty() || (terms.config != nullptr && terms.config->channel_id() == channel)) return {};
  return std::unexpected(Refusal{.is_status = false, .message = fmt::format("channel '{}' not found", channel)});
}

// Checks the creator, the signature and the access of a well-formed proposal.
std::expected<Proposal, Refusal> Authenticate(const base::Bytes& signed_proposal, const Parts& parts,
                                              const ProposalTerms& terms) {
  msp::SignedData request = SignedDataOf(signed_proposal, parts);
  GRAPEVINE_ASSIGN(auto&& creator, CheckCreator(terms, parts.channel, request));
  Proposal proposal = Assemble(signed_proposal, parts, std::move(request), terms.needs_hash);
  proposal.creator = std::move(creator);
  const bool may_propose = terms.known.may_propose && terms.known.serialized == proposal.request.identity.view();
  if (terms.config != nullptr && !may_propose) {
    proposal.access = CheckAccess(*terms.config, "peer/Propose", std::span(&proposal.creator, 1));
  }
  return proposal;
}

// What is behind these fields, from the outside in.
ByteView ContentAt(ByteView message, std::initializer_list<std::uint32_t> path) {
  for (const std::uint32_t number : path) {
    ByteView content;
    for (wire::FieldReader reader(message); reader.Next();) {
      if (reader.field().IsBytes(number)) content = reader.field().bytes;
    }
    message = content;
  }
  return message;
}

}  // namespace

ProposalTarget TargetOf(ByteView signed_proposal) {
  // SignedProposal, Proposal, Header.
  const ByteView header = ContentAt(signed_proposal, {1, 1});
  const ByteView channel_header = ContentAt(header, {1});
  return {.channel = std::string(ContentAt(channel_header, {4})),
          // ChannelHeader, ChaincodeHeaderExtension, ChaincodeID.
          .chaincode = std::string(ContentAt(channel_header, {7, 2, 2})),
          // SignatureHeader.
          .creator = std::string(ContentAt(header, {2, 1}))};
}

Result<Proposal> ParseProposal(const base::Bytes& signed_proposal) {
  Parts parts;
  GRAPEVINE_TRY(DecodeAndCheckForm(signed_proposal, parts));
  return Assemble(signed_proposal, parts, SignedDataOf(signed_proposal, parts), /*needs_hash=*/true);
}

ByteView ChannelOf(ByteView signed_proposal) { return ContentAt(signed_proposal, {1, 1, 1, 4}); }

// The fields lead through SignedProposal, Proposal, Header and SignatureHeader.
ByteView CreatorOf(ByteView signed_proposal) { return ContentAt(signed_proposal, {1, 1, 2, 1}); }

// SignedProposal, Proposal, Header, ChannelHeader.
ByteView TransactionIdOf(ByteView signed_proposal) { return ContentAt(signed_proposal, {1, 1, 1, 5}); }

std::expected<Proposal, Refusal> CheckProposal(const base::Bytes& signed_proposal, const ProposalTerms& terms) {
  Parts parts;
  GRAPEVINE_TRY(DecodeHeaders(signed_proposal, &terms, parts));
  GRAPEVINE_TRY(DecodeInvocation(parts));
  GRAPEVINE_TRY(CheckJoined(parts.channel, terms));
  if (auto good = CheckHeaders(parts); !good) return Refuse("error validating proposal: " + good.error().message);
  return Authenticate(signed_proposal, parts, terms);
}

Result<void> CheckBytesBesideData(ByteView request, ByteView data) {
  if (request.size() - data.size() <= kMaxBytesBesideData) return {};
  return base::Fail(base::ErrorCode::kExhausted,
                    "the request has more than the limit of {} bytes of headers, names and signatures",
                    kMaxBytesBesideData);
}

Result<std::size_t> WeighProposal(ByteView signed_proposal) {
  // A decoded field takes up to 64 bytes, and AdmittedCall reckons with several copies of each byte.
  constexpr std::size_t kFieldWeight = 64 / AdmittedCall::kProposalCopies;
  if (signed_proposal.size() <= AdmittedCall::kSmallRequest) return signed_proposal.size();
  GRAPEVINE_TRY(CheckBytesBesideData(signed_proposal, ContentAt(signed_proposal, {1, 2})));
  std::size_t fields = 0;
  const auto count = [&](const google::protobuf::Message& type, std::initializer_list<std::uint32_t> path) {
    if (fields > kMaxProposalFields) return;
    fields += wire::CountFields(type, ContentAt(signed_proposal, path), kMaxProposalFields - fields);
  };
  count(protos::SignedProposal::default_instance(), {});
  count(protos::Proposal::default_instance(), {1});
  count(::common::Header::default_instance(), {1, 1});
  count(::common::ChannelHeader::default_instance(), {1, 1, 1});
  count(protos::ChaincodeHeaderExtension::default_instance(), {1, 1, 1, 7});
  count(::common::SignatureHeader::default_instance(), {1, 1, 2});
  count(protos::ChaincodeProposalPayload::default_instance(), {1, 2});
  count(protos::ChaincodeInvocationSpec::default_instance(), {1, 2, 1});
  if (fields <= kMaxProposalFields) return signed_proposal.size() + fields * kFieldWeight;
  return base::Fail(base::ErrorCode::kExhausted,
                    "the proposal has more than the limit of {} arguments and other fields", kMaxProposalFields);
}

struct DecodedProposal {
  base::Bytes bytes;
  Parts parts;
};

Result<ProposalForm> ReadForm(const base::Bytes& signed_proposal) {
  const auto decoded = std::make_shared<DecodedProposal>();
  decoded->bytes = signed_proposal;
  Parts& parts = decoded->parts;
  GRAPEVINE_TRY(DecodeAndCheckForm(signed_proposal, parts));
  const bool has_copies = parts.channel_message.is_whole_buffer() || parts.extension.is_whole_buffer() ||
                          parts.payload.is_whole_buffer() || parts.invocation.is_whole_buffer();
  return ProposalForm{.channel = std::string(parts.channel),
                      .chaincode = std::string(parts.chaincode),
                      .decoded = has_copies ? nullptr : decoded};
}

std::expected<Proposal, Refusal> CheckProposal(const base::Bytes& signed_proposal, const DecodedProposal* decoded,
                                               const ProposalTerms& terms) {
  if (decoded == nullptr || decoded->bytes.data() != signed_proposal.data() ||
      decoded->bytes.size() != signed_proposal.size()) {
    return CheckProposal(signed_proposal, terms);
  }
  const Parts& parts = decoded->parts;
  Problem good = terms.refuses_expired ? CheckExpiry(parts.creator, terms) : Problem();
  if (good && terms.time_window > base::Duration::zero()) good = CheckTime(parts.seconds, terms);
  if (good) good = CheckJoined(parts.channel, terms);
  if (!good) return std::unexpected(good.error());
  return Authenticate(signed_proposal, parts, terms);
}

}  // namespace grapevine::endorsement
