#include "operations/operations_server.h"

#include <algorithm>
#include <utility>

#include "base/access_table.h"
#include "http/host_name.h"
#include "rpc/socket_owner.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// libmicrohttpd says nothing about what is wrong.
Result<void> CheckTls(const OperationsTls& tls) {
  if (!tls.identity) {
    return Fail(ErrorCode::kInvalid, "operations.tls is enabled without operations.tls.cert.file and .key.file");
  }
  if (!tls.client_cas.empty()) {
    if (const auto trust = rpc::TlsTrust::FromPem(tls.client_cas); !trust) {
      return Wrap(trust.error(), "operations.tls.clientRootCAs.files");
    }
  } else if (tls.require_client_certificate) {
    return Fail(ErrorCode::kInvalid,
                "operations.tls.clientAuthRequired is set, but operations.tls.clientRootCAs.files is empty");
  }
  return {};
}

// The rest of 127.0.0.0/8 does not count: service meshes pass on other machines' requests from there.
bool IsOwnMachine(const std::string& client, const std::string& server) {
  const std::string host = client.substr(0, client.rfind(':') + 1);
  return !host.empty() && (host == "127.0.0.1:" || host == "[::1]:" || server.starts_with(host));
}

bool IsTrusted(const OperationsOptions& options, const base::HttpRequest& request) {
  return !options.tls || request.has_trusted_certificate;
}

bool IsRemote(const OperationsOptions& options, const base::HttpRequest& request) {
  return !options.tls && !options.trust_all_hosts && !IsOwnMachine(request.client, request.server);
}

// Reads do not depend on the user, so they do not ask the kernel.
bool IsPutOfOtherUser(const OperationsOptions& options, const base::HttpRequest& request) {
  return request.method == "PUT" && !options.tls && !options.trust_all_hosts &&
         !rpc::IsOwnerOrRoot(request.client, request.server);
}

// The address that the client has reached is no web site's name.
bool IsForeignHost(const OperationsOptions& options, const base::HttpRequest& request, std::string_view host) {
  return !options.tls && !options.trust_all_hosts && !IsLoopbackName(host) && host != request.server;
}

// The table has no rows for the routes of an embedding program, so only the options limit those.
std::size_t BodyLimitOf(std::string_view path, std::size_t otherwise) {
  const base::AccessRule* rule = base::FindAccessRule(base::Listener::kOperations, path);
  if (rule == nullptr) rule = base::FindAccessRule(base::Listener::kDevPage, path);
  return rule != nullptr ? std::min(rule->max_request_bytes, otherwise) : otherwise;
}

}  // namespace

Result<std::unique_ptr<OperationsServer>> OperationsServer::Listen(base::IoLoop& loop, OperationsOptions options,
                                                                   OperationsSources sources) {
  std::unique_ptr<OperationsServer> server(new OperationsServer(loop, std::move(options), std::move(sources)));
  GRAPEVINE_TRY(server->Start(loop));
  return server;
}

Result<void> OperationsServer::Start(base::IoLoop& loop) {
  if (options_.tls) {
    GRAPEVINE_TRY(CheckTls(*options_.tls));
  }
  const OperationsTls tls = options_.tls.value_or(OperationsTls{});
  const OperationsLimits& limits = options_.limits;
  auto server = HttpServer::Listen(
      loop,
      {.listen_address = options_.listen_address,
       .identity = tls.identity,
       .client_authorities = tls.client_cas,
       .require_client_certificate = tls.require_client_certificate,
       .max_connections = limits.max_connections,
       .max_connections_per_host = limits.max_connections_per_host,
       .connection_time = limits.connection_time,
       .max_body_bytes = limits.max_body_bytes,
       .connection_bytes = limits.connection_bytes,
       .refused = [this](const std::string& reason) { handler_.CountRefused(reason); },
       .body_limit = [most = limits.max_body_bytes](std::string_view path) { return BodyLimitOf(path, most); }},
      [this](const base::HttpRequest& request, HttpServer::Respond respond) {
        return AnswerWhenReady(request, std::move(respond));
      });
  if (!server) return Wrap(server.error(), "operations.listenAddress");
  server_ = std::move(*server);
  return {};
}

base::Handle OperationsServer::AnswerWhenReady(const base::HttpRequest& request, HttpServer::Respond respond) {
  const auto& routes = handler_.sources().routes;
  auto route = routes.find(request.method + ' ' + request.path);
  if (route == routes.end()) route = routes.find(request.path);
  if (route != routes.end()) {
    const bool is_read = request.method == "GET" || request.method == "HEAD";
    if (IsTrusted(options_, request) && (options_.has_guarded_routes || (is_read && !IsRemote(options_, request))))
      return route->second(request, std::move(respond));
  }
  const auto& when_read = handler_.sources().when_transactions_are_read;
  if (when_read && request.path == "/transactions.json") {
    return when_read([this, request, respond = std::move(respond)]() mutable { respond(Answer(request)); });
  }
  respond(Answer(request));
  return {};
}

base::HttpResponse OperationsServer::Answer(const base::HttpRequest& request) {
  const auto header = request.headers.find("host");
  const std::string_view host = header == request.headers.end() ? std::string_view() : header->second;
  const auto since = request.arguments.find("since");
  OperationsResponse answer =
      handler_.Handle({.method = request.method,
                       .path = request.path,
                       .body = request.body,
                       .trusted = IsTrusted(options_, request),
                       .since = since == request.arguments.end() ? std::string_view() : since->second,
                       .is_remote = IsRemote(options_, request),
                       .client = request.client,
                       .host = host,
                       .has_foreign_host = IsForeignHost(options_, request, host),
                       .is_other_user = IsPutOfOtherUser(options_, request)});
  base::HttpResponse response{.status = answer.status, .body = std::move(answer.body)};
  if (answer.status != 204) response.headers.emplace_back("Content-Type", answer.content_type);
  if (!answer.allow.empty()) response.headers.emplace_back("Allow", answer.allow);
  response.headers.insert(response.headers.end(), answer.headers.begin(), answer.headers.end());
  return response;
}

}  // namespace grapevine::runtime
