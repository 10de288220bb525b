#include "chaincode/registrations.h"

#include <chrono>
#include <utility>

#include "base/access_table.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/transaction.pb.h"
#include "wire/decode.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxCallers = 100;
constexpr std::size_t kMaxFirstMessage = std::size_t{64} << 10;
constexpr base::Duration kPatience = std::chrono::seconds(30);

}  // namespace

Registrations::Registrations(const base::Environment& environment, base::Server& server, Admit admit)
    : environment_(environment),
      address_(server.address()),
      admit_(std::move(admit)),
      method_(server.ServeStream(ServedTo(base::Audience::kLaunchedChaincode, methods::kRegisterChaincode),
                                 [this](std::unique_ptr<base::Stream> stream) { Accept(std::move(stream)); })) {}

base::Handle Registrations::Expect(const std::string& package_id, base::Bytes certificate, Registered registered) {
  const std::uint64_t number = next_number_++;
  expected_.insert_or_assign(
      package_id,
      Expected{.number = number, .certificate = std::move(certificate), .registered = std::move(registered)});
  return base::Handle(lifetime_.Guard([this, package_id, number] {
    const auto found = expected_.find(package_id);
    if (found != expected_.end() && found->second.number == number) expected_.erase(found);
  }));
}

void Registrations::Refuse(base::Stream& stream, const base::Error& reason) const {
  environment_.log.Warn("a chaincode at {} is refused: {}", stream.peer().address, reason.message);
  stream.Finish({.code = base::StatusCode::kPermissionDenied, .message = reason.message, .details = {}});
}

void Registrations::Accept(std::unique_ptr<base::Stream> stream) {
  if (const auto admitted = admit_ ? admit_(stream->peer().address, address_) : Result<void>(); !admitted)
    return Refuse(*stream, admitted.error());
  if (callers_.size() >= kMaxCallers) {
    return stream->Finish(
        {.code = base::StatusCode::kResourceExhausted, .message = "too many chaincodes register", .details = {}});
  }
  const std::uint64_t number = next_number_++;
  Caller& caller = callers_[number];
  caller.stream = std::make_unique<HeldStream>(environment_.executor, std::move(stream));
  caller.stream->SetReceiveLimit(kMaxFirstMessage);
  caller.patience = environment_.executor.After(kPatience, [this, number] { callers_.erase(number); });
  caller.stream->HearFirst([this, number](const Result<base::Bytes>& message) { Hear(number, message); });
}

void Registrations::Hear(std::uint64_t number, const Result<base::Bytes>& message) {
  auto caller = callers_.extract(number);
  if (!message) return;
  std::unique_ptr<HeldStream>& stream = caller.mapped().stream;
  const auto package_id = Check(*message, stream->peer());
  if (!package_id) return Refuse(*stream, package_id.error());
  stream->SetReceiveLimit(base::Stream::kTransportLimit);
  auto expected = expected_.extract(*package_id);
  expected ? expected.mapped().registered(std::move(stream)) : others_(*package_id, std::move(stream));
}

Result<std::string> Registrations::Check(const base::Bytes& message, const base::PeerInfo& peer) const {
  const auto first = wire::Decode<protos::ChaincodeMessage>(message);
  if (!first || first->type() != protos::ChaincodeMessage::REGISTER) {
    return Fail(ErrorCode::kInvalid, "it does not register itself");
  }
  const auto id = wire::Decode<protos::ChaincodeID>(first->payload());
  if (!id || id->name().empty()) return Fail(ErrorCode::kInvalid, "it does not say which package it is");
  const auto expected = expected_.find(id->name());
  if (expected == expected_.end() && others_) return id->name();
  if (expected == expected_.end()) {
    return Fail(ErrorCode::kDenied, "the peer has not started '{}', or it has registered before", id->name());
  }
  if (!expected->second.certificate.empty() && expected->second.certificate != peer.certificate) {
    return Fail(ErrorCode::kDenied, "it shows the certificate of another chaincode than '{}'", id->name());
  }
  return id->name();
}

}  // namespace grapevine::chaincode
