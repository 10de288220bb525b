#include "node/arrivals/arrival_service.h"

#include <utility>

#include "base/access_table.h"

namespace grapevine::node {

namespace {

void Refuse(base::UnaryCall& call, base::StatusCode code, const char* reason) {
  call.Respond({.status = {.code = code, .message = reason, .details = {}}, .response = {}});
}

}  // namespace

// One question while it is looked up who asks.
struct ArrivalService::Call {
  std::unique_ptr<base::UnaryCall> unary;
  ArrivalQuestion question;
};

ArrivalService::ArrivalService(base::Environment environment, base::Server& server, msp::MessageCrypto& crypto,
                               std::string organization, ArrivalLog& log)
    : environment_(std::move(environment)),
      crypto_(crypto),
      organization_(std::move(organization)),
      log_(log),
      served_(server.ServeUnary(ServedTo(base::Audience::kOwnOrganization, methods::kArrivals),
                                [this](std::unique_ptr<base::UnaryCall> unary) { Answer(std::move(unary)); })) {}

void ArrivalService::Answer(std::unique_ptr<base::UnaryCall> unary) {
  auto question = DecodeArrivalQuestion(unary->request());
  if (!question) return Refuse(*unary, base::StatusCode::kInvalidArgument, "malformed question");
  if (calls_ >= kMaxCalls) return Refuse(*unary, base::StatusCode::kResourceExhausted, "too many questions at a time");
  ++calls_;
  const auto call = std::make_shared<Call>(Call{.unary = std::move(unary), .question = std::move(*question)});
  crypto_
      .Validate(call->question.identity, lifetime_.Guard([this, call](const base::Result<msp::IdentityInfo>& who) {
        const bool is_own =
            who && who->organization == organization_ && who->not_after > environment_.executor.WallNow();
        if (!is_own) return Respond(*call, false);
        Verify(call);
      }))
      .Detach();
}

void ArrivalService::Verify(const std::shared_ptr<Call>& call) {
  crypto_
      .Verify(call->question.identity, call->question.signature, SignedText(call->unary->peer().certificate),
              lifetime_.Guard([this, call](const base::Result<void>& verdict) { Respond(*call, verdict.has_value()); }))
      .Detach();
}

void ArrivalService::Respond(Call& call, bool may_know) {
  --calls_;
  if (!may_know) {
    return Refuse(*call.unary, base::StatusCode::kPermissionDenied, "told to members of the own organisation only");
  }
  ArrivalLog::News news = log_.Read(call.question.next);
  call.unary->Respond(
      {.status = {},
       .response = Encode(ArrivalAnswer{
           .now = environment_.executor.Now(), .next = news.next, .arrivals = std::move(news.arrivals)})});
}

}  // namespace grapevine::node
