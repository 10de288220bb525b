#include "operations/operations_handler.h"

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/access_table.h"
#include "base/utc_time.h"
#include "http/host_name.h"
#include "operations/operations_text.h"
#include "webui/page.h"

namespace grapevine::runtime {

using Json = nlohmann::ordered_json;

namespace {

constexpr char kPlainText[] = "text/plain; charset=utf-8";

OperationsResponse Text(unsigned status, std::string text) {
  return {.status = status, .content_type = kPlainText, .body = std::move(text), .allow = {}};
}

OperationsResponse AsJson(unsigned status, const Json& body) {
  // Texts of others may not be UTF-8.
  return {.status = status, .body = body.dump(-1, ' ', false, Json::error_handler_t::replace), .allow = {}};
}

OperationsResponse BadSpec(const std::string& why) { return AsJson(400, {{"error", why}}); }

// Fabric takes the name in any case, and a body without it for an empty specification, which is the default.
std::optional<std::string> SpecIn(const nlohmann::json& body) {
  if (!body.is_object()) return std::nullopt;
  std::string spec;
  for (const auto& [name, value] : body.items()) {
    const bool is_spec = std::ranges::equal(name, std::string_view("spec"), {}, [](char c) { return std::tolower(c); });
    if (!is_spec || value.is_null()) continue;
    if (!value.is_string()) return std::nullopt;
    spec = value.get<std::string>();
  }
  return spec;
}

bool IsRead(std::string_view method) { return method == "GET" || method == "HEAD"; }

}  // namespace

OperationsHandler::OperationsHandler(const base::Executor& executor, OperationsSources sources)
    : executor_(executor), sources_(std::move(sources)), process_(executor.WallNow()) {
  ShowVersion(sources_.version, sources_.metrics, sources_.fabric_release);
}

void OperationsHandler::CountRefused(const std::string& reason) {
  sources_.metrics
      .GetCounter("operations_refused", "Requests and connections that the operations endpoint refused.",
                  {{"reason", reason}})
      .Add();
}

OperationsResponse OperationsHandler::Handle(const OperationsRequest& request) {
  const bool is_page = request.path == "/" || request.path == "/network.json" || request.path == "/transactions.json";
  const base::AccessRule* const rule = base::FindAccessRule(base::Listener::kOperations, request.path);
  if (rule == nullptr || (is_page && !sources_.network)) {
    CountRefused("unknown_path");
    return Text(404,
                "404 page not found; there are /, /metrics, /healthz, /readyz, /troubles, /version and /logspec\n");
  }
  if (rule->audience != base::Audience::kAnyone && !request.trusted) {
    CountRefused("no_client_certificate");
    return Text(401, "a client certificate of a CA in operations.tls.clientRootCAs.files is required\n");
  }
  if (rule->audience == base::Audience::kOperators && request.is_remote) {
    CountRefused("other_host");
    return Text(401,
                "without TLS this is served to the peer's own machine only: enable operations.tls, or set "
                "grapevine.operations.trustAllHosts (CORE_GRAPEVINE_OPERATIONS_TRUSTALLHOSTS=true)\n");
  }
  if (request.path == "/logspec") return LogSpec(request);
  if (!IsRead(request.method)) return WrongMethod("GET, HEAD");
  if (request.path == "/metrics") return Metrics();
  if (is_page) return Network(request);
  if (request.path == "/version") return Version();
  if (request.path == "/readyz" && sources_.check_readiness) return Health(sources_.check_readiness, request.trusted);
  return Health(request.path == "/troubles" ? sources_.find_troubles : sources_.check_health, request.trusted);
}

OperationsResponse OperationsHandler::WrongMethod(std::string allow) {
  CountRefused("wrong_method");
  OperationsResponse response = AsJson(405, {{"error", "wrong method; allowed: " + allow}});
  response.allow = std::move(allow);
  return response;
}

OperationsResponse OperationsHandler::Metrics() {
  if (!sources_.show_metrics) {
    return Text(404,
                "metrics are not shown; set metrics.provider to prometheus in core.yaml "
                "(CORE_METRICS_PROVIDER=prometheus)\n");
  }
  if (sources_.update_metrics) sources_.update_metrics();
  const base::Metrics& metrics = sources_.metrics;
  sources_.log.ShowIn(sources_.metrics);
  sources_.metrics.GetGauge("promhttp_metric_handler_requests_in_flight", "Scrapes that are being served.").Set(1);
  base::Counter& scrapes =
      sources_.metrics.GetCounter("promhttp_metric_handler_requests_total", "Scrapes served.", {{"code", "200"}});
  std::string body = PrometheusText(metrics, sources_.has_channel) + process_.ToText(metrics);
  scrapes.Add();
  return {.content_type = kPrometheusContentType, .body = std::move(body), .allow = {}};
}

OperationsResponse OperationsHandler::Health(const std::function<std::vector<FailedCheck>()>& check,
                                             bool shows_reasons) const {
  const auto failed = check ? check() : std::vector<FailedCheck>();
  Json body = {{"status", failed.empty() ? "OK" : "Service Unavailable"},
               {"time", base::FormatRfc3339Milliseconds(executor_.WallNow())}};
  for (const auto& [component, reason, subject] : failed) {
    body["failed_checks"].push_back({{"component", component}, {"reason", shows_reasons ? reason : "failed"}});
  }
  return AsJson(failed.empty() ? 200 : 503, body);
}

OperationsResponse OperationsHandler::Version() const {
  if (sources_.fabric_release.empty())
    return AsJson(200, {{"CommitSHA", sources_.commit}, {"Version", sources_.version}});
  return AsJson(
      200,
      {{"CommitSHA", sources_.commit}, {"Version", sources_.fabric_release}, {"GrapevineVersion", sources_.version}});
}

OperationsResponse OperationsHandler::Network(const OperationsRequest& request) const {
  // Nobody keeps a copy, and no other page shows this one as a part of itself.
  OperationsResponse response{
      .body = {}, .allow = {}, .headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}}};
  if (request.path == "/") {
    response.content_type = "text/html; charset=utf-8";
    response.headers.emplace_back("Content-Security-Policy", webui::PagePolicy() + "; frame-ancestors 'none'");
    response.body = webui::Page();
  } else if (request.path == "/transactions.json") {
    response.body =
        sources_.transactions && IsLoopbackName(request.host) ? sources_.transactions(request.since) : "null";
  } else if (request.has_foreign_host && sources_.network_without_log) {
    response.body = sources_.network_without_log(request.since);
  } else {
    response.body = sources_.network(request.since);
  }
  return response;
}

OperationsResponse OperationsHandler::LogSpec(const OperationsRequest& request) {
  if (IsRead(request.method)) return AsJson(200, {{"spec", sources_.log.spec().ToString()}});
  if (request.method != "PUT") return WrongMethod("GET, HEAD, PUT");
  // The level `debug` logs chaincodes' errors, which can quote private data.
  if (request.is_other_user) {
    CountRefused("other_user");
    return Text(401,
                "without TLS only the peer's user and root may change log levels: use sudo, enable operations.tls, "
                "or set grapevine.operations.trustAllHosts (CORE_GRAPEVINE_OPERATIONS_TRUSTALLHOSTS=true)\n");
  }
  // ordered_json would copy nested values recursively, and so overflow the stack.
  const auto text = SpecIn(nlohmann::json::parse(request.body, nullptr, false));
  if (!text) {
    CountRefused("malformed_logspec");
    return BadSpec(R"(the body must be like {"spec":"gossip=debug:info"})");
  }
  const auto spec = ParseLogSpec(*text);
  if (!spec) {
    CountRefused("malformed_logspec");
    return BadSpec(spec.error().message);
  }
  // The line is written whatever the levels are: silencing the log must leave a trace in it.
  if (const std::string before = sources_.log.spec().ToString(); before != spec->ToString()) {
    sources_.log.Write(
        base::LogLevel::kInfo, "operations",
        fmt::format("{} has changed the log levels from '{}' to '{}'", request.client, before, spec->ToString()));
  }
  sources_.log.SetSpec(*spec);
  return {.status = 204, .body = {}, .allow = {}};
}

}  // namespace grapevine::runtime
