#include "launching/docker/docker_client.h"

#include <fmt/format.h>

#include <cctype>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "config/value.h"
#include "encoding/decode.h"
#include "launching/docker/http_exchange.h"
#include "os/read_file.h"
#include "rpc/unix_socket.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::Duration kDockerConnectTimeout = std::chrono::seconds(10);
constexpr std::size_t kMaxDockerAnswerBytes = std::size_t{16} << 20;  // unless it is streamed
constexpr std::size_t kMaxRefusalBytes = 2000;

// Reads the files for each call, so that renewed ones count at once. Blocks on the disk.
Result<rpc::TlsClientConfig> ReadDockerTls(const config::DockerConfig& config) {
  GRAPEVINE_ASSIGN(const auto& authority,
                   encoding::DecodeFile(ReadTextFile(config.tls_ca_file, "vm.docker.tls.ca.file")));
  const auto trust = rpc::TlsTrust::FromPem({authority});
  if (!trust) return base::Wrap(trust.error(), "vm.docker.tls.ca.file '{}'", config.tls_ca_file);
  std::shared_ptr<const rpc::TlsIdentity> identity;
  if (!config.tls_cert_file.empty()) {
    const auto certificate = encoding::DecodeFile(ReadTextFile(config.tls_cert_file, "vm.docker.tls.cert.file"));
    const auto key = encoding::DecodeFile(ReadTextFile(config.tls_key_file, "vm.docker.tls.key.file"));
    if (!certificate || !key) return std::unexpected(certificate ? key.error() : certificate.error());
    auto read = rpc::TlsIdentity::FromPem(*certificate, *key);
    if (!read) return base::Wrap(read.error(), "vm.docker.tls.cert.file '{}'", config.tls_cert_file);
    identity = std::move(*read);
  }
  return rpc::TlsClientConfig{.identity = [identity] { return identity; }, .trust = [roots = *trust] { return roots; }};
}

// 304 says that a container is already in the state that was asked for.
bool IsDockerSuccess(unsigned status) { return status / 100 == 2 || status == 304; }

base::Error DockerRefusal(unsigned status, const std::string& body) {
  const auto answer = nlohmann::json::parse(body, nullptr, false);
  const bool has_message = answer.is_object() && answer.contains("message") && answer["message"].is_string();
  return {.code = status == 404 ? ErrorCode::kNotFound : ErrorCode::kInvalid,
          .message = has_message ? answer["message"].get<std::string>()
                                 : fmt::format("status {}: {}", status, base::Trim(body).substr(0, kMaxRefusalBytes))};
}

}  // namespace

Result<DockerEndpoint> ParseDockerEndpoint(const config::DockerConfig& config) {
  const std::size_t end = config.endpoint.find("://");
  const std::string scheme = config.endpoint.substr(0, end);
  std::string place = end == std::string::npos ? "" : config.endpoint.substr(end + 3);
  if (scheme == "unix" && place.starts_with('/')) return DockerEndpoint{.socket_path = place, .address = {}};
  if (place.empty() || (scheme != "tcp" && scheme != "http" && scheme != "https")) {
    return Fail(ErrorCode::kInvalid, "is neither unix:///PATH nor tcp://HOST:PORT");
  }
  const bool uses_tls = config.tls_enabled || scheme == "https";
  if (place.ends_with('/')) place.pop_back();
  if (!place.contains(':') || place.ends_with(']')) place += uses_tls ? ":2376" : ":2375";
  GRAPEVINE_TRY(config::CheckEndpoint(place));
  GRAPEVINE_ASSIGN(auto&& address, rpc::SplitEndpoint(place));
  return DockerEndpoint{.socket_path = {}, .address = std::move(address), .uses_tls = uses_tls};
}

// Reads the files for TLS, finds the daemon's addresses, connects to one after the other, and exchanges the messages.
class DockerClient::PendingCall {
 public:
  PendingCall(DockerClient& client, DockerRequest request, Answered answered)
      : client_(client), request_(std::move(request)), answered_(std::move(answered)) {
    step_ = client_.loop_.After({}, [this] { Begin(); });
  }

 private:
  void Begin() {
    if (!client_.endpoint_) return Unreachable("it " + client_.endpoint_.error().message);
    if (!client_.endpoint_->uses_tls) return LookUp();
    step_ = client_.workers_.Run(
        base::WorkKind::kDisk, [config = client_.config_] { return ReadDockerTls(config); },
        [this](Result<rpc::TlsClientConfig> tls) {
          if (!tls) return Unreachable(tls.error().message);
          tls_ = std::move(*tls);
          LookUp();
        });
  }

  void LookUp() {
    const auto found = [this](rpc::Resolver::Addresses addresses) {
      if (!addresses) return Unreachable(addresses.error().message);
      untried_.assign(addresses->rbegin(), addresses->rend());
      ConnectNext("it has no address");
    };
    const DockerEndpoint& endpoint = *client_.endpoint_;
    if (!endpoint.socket_path.empty()) {
      const auto address = rpc::UnixAddress(endpoint.socket_path);
      return address ? found(std::vector{*address}) : Unreachable(address.error().message);
    }
    if (auto numeric = rpc::ParseNumeric(endpoint.address)) return found(std::move(numeric));
    step_ = client_.resolver_.LookUp(endpoint.address, found);
  }

  void ConnectNext(const std::string& last_failure) {
    watch_.reset();
    if (untried_.empty()) return Unreachable(last_failure);
    const rpc::SocketAddress address = untried_.back();
    untried_.pop_back();
    auto socket = rpc::StartConnect(address);
    if (!socket) return ConnectNext(socket.error().message);
    socket_ = std::move(*socket);
    step_ = client_.loop_.After(kDockerConnectTimeout, [this] { ConnectNext("connecting has timed out"); });
    watch_ = client_.loop_.Watch(socket_.descriptor(), [this, address](base::IoReady /*ready*/) {
      const auto connected = rpc::FinishConnect(socket_, address);
      connected ? Exchange() : ConnectNext(connected.error().message);
    });
    watch_->SetInterest(false, true);
  }

  void Exchange() {
    watch_.reset();
    const DockerEndpoint& endpoint = *client_.endpoint_;
    std::unique_ptr<rpc::TlsConnection> tls;
    if (endpoint.uses_tls) {
      auto made = rpc::TlsConnection::Connect(client_.tls_, tls_, endpoint.address.host, client_.loop_.WallNow());
      if (!made) return Unreachable(made.error().message);
      tls = std::move(*made);
      tls->UseHttp1();
    }
    auto link = std::make_unique<rpc::Link>(client_.loop_, std::move(socket_), std::move(tls), client_.buffers_,
                                            client_.uncounted_);
    step_ = StartExchange(client_.loop_, std::move(link),
                          {.head = Head(),
                           .body = std::move(request_.body),
                           .patience = request_.patience,
                           .received = [this](unsigned status, base::ByteView piece) { return Take(status, piece); },
                           .ended = [this](const Result<unsigned>& status) { Ended(status); }});
  }

  std::string Head() const {
    const rpc::HostPort& address = client_.endpoint_->address;
    std::string host = address.host.contains(':') ? "[" + address.host + "]" : address.host;
    host = host.empty() ? "localhost" : host + ":" + address.port;
    const std::string type = request_.content_type.empty() ? "" : "Content-Type: " + request_.content_type + "\r\n";
    return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: grapevine\r\n{}Content-Length: {}\r\n\r\n",
                       request_.method, request_.target, host, type, request_.body.size());
  }

  Result<void> Take(unsigned status, base::ByteView piece) {
    if (request_.stream && IsDockerSuccess(status)) {
      streamed_ = request_.stream(piece);
      return streamed_;
    }
    body_ += piece;
    if (body_.size() <= kMaxDockerAnswerBytes) return {};
    return Fail(ErrorCode::kExhausted, "the answer has more than {} bytes", kMaxDockerAnswerBytes);
  }

  void Ended(const Result<unsigned>& status) {
    if (!streamed_) return End(std::unexpected(streamed_.error()));
    if (!status) return Unreachable(status.error().message);
    client_.has_answered_ = true;
    if (!IsDockerSuccess(*status)) return End(std::unexpected(DockerRefusal(*status, body_)));
    End(std::move(body_));
  }

  void Unreachable(const std::string& reason) {
    End(Fail(ErrorCode::kUnavailable, "Docker does not answer at vm.endpoint '{}': {}", client_.config_.endpoint,
             reason));
  }

  // This must be the last step: the callback may destroy this object.
  void End(Result<std::string> result) {
    step_.Reset();
    std::exchange(answered_, nullptr)(std::move(result));
  }

  DockerClient& client_;
  DockerRequest request_;
  Answered answered_;
  rpc::TlsClientConfig tls_;
  std::vector<rpc::SocketAddress> untried_;  // the next one is at the end
  rpc::Socket socket_;
  std::unique_ptr<base::IoWatch> watch_;
  std::string body_;
  Result<void> streamed_;  // has the error with which the caller has ended the call
  base::Handle step_;
};

DockerClient::DockerClient(base::IoLoop& loop, base::Workers& workers, config::DockerConfig config)
    : loop_(loop),
      workers_(workers),
      config_(std::move(config)),
      endpoint_(ParseDockerEndpoint(config_)),
      resolver_(loop, workers),
      buffers_(std::make_shared<rpc::SharedBuffers>(loop)) {}

base::Handle DockerClient::Call(DockerRequest request, Answered answered) {
  auto call = std::make_unique<PendingCall>(*this, std::move(request), std::move(answered));
  return base::Handle([call = std::move(call)]() mutable { call.reset(); });
}

}  // namespace grapevine::runtime
