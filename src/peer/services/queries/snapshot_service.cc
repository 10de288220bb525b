#include "services/queries/snapshot_service.h"

#include <string>
#include <utility>

#include "base/access_table.h"
#include "endorsement/access.h"
#include "ledger/varint.h"
#include "msp/policy.h"
#include "msp/serialized_identity.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;
using base::Result;

// protos.SnapshotRequest, or protos.SnapshotQuery, which has no block.
struct SnapshotService::Request {
  std::string channel;
  std::uint64_t block = 0;
  msp::SignedData signed_data;

  // Parses a protos.SignedSnapshotRequest.
  static Result<Request> Parse(const base::Bytes& serialized);
};

namespace {

constexpr std::size_t kMaxChecks = 100;  // at a time

void End(base::UnaryCall& call, Result<std::string> answer) {
  if (answer) return call.Respond({.status = {}, .response = base::Bytes(std::move(*answer))});
  call.Respond(
      {.status = {.code = base::StatusCode::kUnknown, .message = std::move(answer.error().message), .details = {}},
       .response = {}});
}

SnapshotRequests::Done Answering(std::shared_ptr<base::UnaryCall> call) {
  return [call = std::move(call)](Result<void> done) {
    End(*call, done ? Result<std::string>(std::string()) : std::unexpected(std::move(done.error())));
  };
}

void GenerateSnapshot(const std::shared_ptr<base::UnaryCall>& call, SnapshotRequests& requests, std::uint64_t block) {
  requests.Submit(block, Answering(call));
}

void CancelSnapshot(const std::shared_ptr<base::UnaryCall>& call, SnapshotRequests& requests, std::uint64_t block) {
  requests.Cancel(block, Answering(call));
}

// protos.QueryPendingSnapshotsResponse: packed numbers.
void ListPendingSnapshots(const std::shared_ptr<base::UnaryCall>& call, SnapshotRequests& requests, std::uint64_t) {
  std::string numbers;
  for (const std::uint64_t number : requests.Pending()) ledger::AppendVarint(numbers, number);
  End(*call, wire::FieldWriter().Bytes(1, numbers).Take());
}

// Checks that an administrator has signed the request. Runs on a worker.
Result<void> CheckRequest(const msp::Msp& own, const msp::SignedData& request, base::WallTime now) {
  GRAPEVINE_TRY(endorsement::CheckAdmin(own, request.identity, endorsement::SignedPart::kData));
  const auto parsed = msp::ParseSerializedIdentity(request.identity);
  GRAPEVINE_ASSIGN(const auto& admin, own.Deserialize(parsed->id_bytes));
  if (!admin->Verify(request.data, request.signature)) {
    return Fail(ErrorCode::kDenied, "The signature is invalid");
  }
  if (admin->not_after() < now) return Fail(ErrorCode::kDenied, "client identity expired");
  return {};
}

}  // namespace

Result<SnapshotService::Request> SnapshotService::Request::Parse(const base::Bytes& serialized) {
  Request request;
  base::ByteView content;
  wire::FieldReader outer(serialized);
  while (outer.Next()) {
    if (outer.field().IsBytes(1)) content = outer.field().bytes;
    if (outer.field().IsBytes(2)) request.signed_data.signature = base::Bytes::Copy(outer.field().bytes);
  }
  request.signed_data.data = base::Bytes::Copy(content);
  base::ByteView signature_header;
  wire::FieldReader inner(content);
  while (inner.Next()) {
    if (inner.field().IsBytes(1)) signature_header = inner.field().bytes;
    if (inner.field().IsBytes(2)) request.channel = std::string(inner.field().bytes);
    if (inner.field().IsVarint(3)) request.block = inner.field().integer;
  }
  wire::FieldReader header(signature_header);
  while (header.Next()) {
    if (header.field().IsBytes(1)) request.signed_data.identity = base::Bytes::Copy(header.field().bytes);
  }
  if (outer.malformed() || inner.malformed() || header.malformed()) {
    return Fail(ErrorCode::kInvalid, "failed to unmarshal snapshot request");
  }
  if (signature_header.empty()) return Fail(ErrorCode::kInvalid, "missing signature header");
  return request;
}

SnapshotService::SnapshotService(const base::Environment& environment, base::Server& server, msp::MspPtr own,
                                 FindRequests find_requests)
    : environment_(environment), own_(std::move(own)), find_requests_(std::move(find_requests)) {
  const auto serve = [&](const char* method, Handler handler) {
    methods_.push_back(server.ServeUnary(
        method, [this, handler](std::unique_ptr<base::UnaryCall> call) { Check(std::move(call), handler); }));
  };
  serve(ServedTo(base::Audience::kOwnAdmins, methods::kGenerateSnapshot), GenerateSnapshot);
  serve(ServedTo(base::Audience::kOwnAdmins, methods::kCancelSnapshot), CancelSnapshot);
  serve(ServedTo(base::Audience::kOwnAdmins, methods::kPendingSnapshots), ListPendingSnapshots);
}

void SnapshotService::Check(const CallPtr& call, Handler handler) {
  auto request = Request::Parse(call->request());
  if (!request) return End(*call, std::unexpected(request.error()));
  if (checks_.size() >= kMaxChecks) {
    return End(*call, Fail(ErrorCode::kExhausted, "too many requests at a time: try again later"));
  }
  const std::uint64_t id = next_check_++;
  checks_[id] = environment_.workers.Run(
      base::WorkKind::kVerify,
      [own = own_, signed_data = request->signed_data, now = environment_.executor.WallNow()] {
        return CheckRequest(*own, signed_data, now);
      },
      [this, id, call, handler, request = std::move(*request)](const Result<void>& allowed) {
        const auto check = checks_.extract(id);
        if (!allowed) return End(*call, std::unexpected(allowed.error()));
        if (request.channel.empty()) return End(*call, Fail(ErrorCode::kInvalid, "missing channel ID"));
        SnapshotRequests* const requests = find_requests_(request.channel);
        if (requests != nullptr) return handler(call, *requests, request.block);
        End(*call, Fail(ErrorCode::kNotFound, "cannot find ledger for channel {}", request.channel));
      });
}

}  // namespace grapevine::services
