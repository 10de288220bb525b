#include "operations/logged_calls.h"

#include <openssl/x509.h>

#include <cstddef>
#include <functional>
#include <utility>

#include "base/ascii.h"
#include "base/forwarding_stream.h"
#include "base/lru_cache.h"
#include "crypto/openssl_check.h"
#include "crypto/openssl_error.h"
#include "crypto/openssl_pointer.h"
#include "endorsement/proposal_log.h"

namespace grapevine::runtime {
namespace {

// Parsing a certificate takes longer than a simple call.
constexpr std::size_t kRememberedSubjects = 256;

// Formats a certificate's subject by RFC 2253, as Go does.
std::string FormatCallerSubject(base::ByteView der) {
  const auto* next = reinterpret_cast<const unsigned char*>(der.data());
  const crypto::OpenSslPointer<X509, X509_free> certificate(d2i_X509(nullptr, &next, static_cast<long>(der.size())));
  if (certificate == nullptr) return "unreadable: " + crypto::TakeOpenSslError();
  const crypto::OpenSslPointer<BIO, BIO_free> text(crypto::Required(BIO_new(BIO_s_mem())));
  X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate.get()), 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  char* data = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(text.get(), &data));
  return endorsement::ShortenForLog({data, size});
}

// Spells a status code as Go's gRPC does: NOT_FOUND is NotFound.
std::string SpellCodeAsGo(base::StatusCode code) {
  if (code == base::StatusCode::kOk) return "OK";
  if (code == base::StatusCode::kCancelled) return "Canceled";
  const std::string upper = base::ToString(code);
  std::string name = base::ToLower(upper);
  for (std::size_t i = 0; i < name.size(); ++i) {
    if (i == 0 || upper[i - 1] == '_') name[i] = upper[i];
  }
  std::erase(name, '_');
  return name;
}

// Writes the line of one call, at its first End.
class CallLine {
 public:
  CallLine(const base::Executor& executor, base::Logger log, bool is_unary)
      : executor_(executor), log_(std::move(log)), is_unary_(is_unary), since_(executor.Now()) {}

  void End(const base::Status& status) {
    if (std::exchange(is_written_, true)) return;
    const std::string code = SpellCodeAsGo(status.code);
    if (!status.ok()) {
      log_ = log_.With(
          "error", fmt::format("rpc error: code = {} desc = {}", code, endorsement::ErrorForLog(log_, status.message)));
    }
    log_.With("grpc.code", code)
        .With("grpc.call_duration", base::Duration(executor_.Now() - since_))
        .Audit("{} call completed", is_unary_ ? "unary" : "streaming");
  }
  void Drop(base::StatusCode code) { End({.code = code, .message = "the server gave no answer", .details = {}}); }

 private:
  const base::Executor& executor_;
  base::Logger log_;
  bool is_unary_;
  base::SteadyTime since_;
  bool is_written_ = false;
};

class LoggedUnaryCall final : public base::UnaryCall {
 public:
  LoggedUnaryCall(std::unique_ptr<base::UnaryCall> call, CallLine line)
      : call_(std::move(call)), line_(std::move(line)) {}
  ~LoggedUnaryCall() override { line_.Drop(base::StatusCode::kInternal); }

  const base::Bytes& request() const override { return call_->request(); }
  const base::Metadata& metadata() const override { return call_->metadata(); }
  const base::PeerInfo& peer() const override { return call_->peer(); }
  bool is_cancelled() const override { return call_->is_cancelled(); }
  bool AwaitEnd(base::Task ended) override { return call_->AwaitEnd(std::move(ended)); }
  void CutOff() override { call_->CutOff(); }
  void Respond(base::UnaryResult result) override {
    line_.End(result.status);
    call_->Respond(std::move(result));
  }

 private:
  std::unique_ptr<base::UnaryCall> call_;
  CallLine line_;
};

// The handler may destroy the stream in every event, so each of them passes the event on last.
class LoggedServerStream final : public base::ForwardingStream, private base::StreamHandler {
 public:
  LoggedServerStream(std::unique_ptr<base::Stream> stream, CallLine line)
      : ForwardingStream(std::move(stream)), line_(std::move(line)) {}
  ~LoggedServerStream() override { line_.Drop(base::StatusCode::kCancelled); }

  void SetHandler(base::StreamHandler& handler) override {
    handler_ = &handler;
    ForwardingStream::SetHandler(*this);
  }
  void Finish(base::Status status) override {
    line_.End(status);
    ForwardingStream::Finish(std::move(status));
  }

 private:
  void OnMessage(base::Bytes message) override { handler_->OnMessage(std::move(message)); }
  void OnSent(std::size_t count) override { handler_->OnSent(count); }
  void OnHalfClose() override { handler_->OnHalfClose(); }
  void OnEnd(const base::Status& status) override {
    line_.End(status);
    handler_->OnEnd(status);
  }

  CallLine line_;
  base::StreamHandler* handler_ = nullptr;
};

class LoggingServer final : public base::Server {
 public:
  LoggingServer(const base::Executor& executor, base::Server& server, base::Logger log, std::set<std::string> unary)
      : executor_(executor), server_(server), log_(std::move(log)), unary_(std::move(unary)) {}

  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override {
    return server_.ServeStream(method, Wrap<LoggedServerStream>(method, unary_.contains(method), std::move(handler)));
  }
  base::Handle ServeUnary(std::string method, std::function<void(std::unique_ptr<base::UnaryCall>)> handler) override {
    return server_.ServeUnary(method, Wrap<LoggedUnaryCall>(method, true, std::move(handler)));
  }
  const base::Endpoint& address() const override { return server_.address(); }

 private:
  using Subjects = base::LruCache<std::string, std::string>;  // by certificate

  static base::Logger WithCaller(const base::Logger& log, const base::PeerInfo& caller, Subjects& subjects) {
    base::Logger addressed = log.With("grpc.peer_address", caller.address);
    const std::string certificate{base::ByteView(caller.certificate)};
    if (certificate.empty()) return addressed;
    if (subjects.Find(certificate) == nullptr) subjects.Store(certificate, FormatCallerSubject(certificate));
    return addressed.With("grpc.peer_subject", *subjects.Find(certificate));
  }

  template <typename Logged, typename Call>
  std::function<void(std::unique_ptr<Call>)> Wrap(const std::string& path, bool is_unary,
                                                  std::function<void(std::unique_ptr<Call>)> handler) const {
    const std::size_t slash = path.rfind('/');
    return [&executor = executor_, subjects = subjects_, is_unary, handler = std::move(handler),
            log = log_.With("grpc.service", path.substr(1, slash - 1)).With("grpc.method", path.substr(slash + 1))](
               std::unique_ptr<Call> call) {
      if (!log.Enabled(base::LogLevel::kInfo)) return handler(std::move(call));
      CallLine line(executor, WithCaller(log, call->peer(), *subjects), is_unary);
      handler(std::make_unique<Logged>(std::move(call), std::move(line)));
    };
  }

  const base::Executor& executor_;
  base::Server& server_;
  const base::Logger log_;
  const std::set<std::string> unary_;
  const std::shared_ptr<Subjects> subjects_ = std::make_shared<Subjects>(kRememberedSubjects);
};

}  // namespace

std::unique_ptr<base::Server> LogCalls(const base::Executor& executor, base::Server& server, base::Logger log,
                                       std::set<std::string> unary) {
  return std::make_unique<LoggingServer>(executor, server, std::move(log), std::move(unary));
}

}  // namespace grapevine::runtime
