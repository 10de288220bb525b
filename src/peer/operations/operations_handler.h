// What the operations endpoint answers, apart from how requests arrive (operations_server.h). Paths, bodies and codes
// are those of Fabric's operations service; a wrong method is answered with 405.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/handle.h"
#include "base/http.h"
#include "base/metrics.h"
#include "node/serving/failed_check.h"
#include "operations/log_output.h"
#include "operations/process_metrics.h"

namespace grapevine::runtime {

using FailedCheck = node::FailedCheck;

// What is shown. The references must outlive the handler; everything is used on its executor.
struct OperationsSources {
  base::Metrics& metrics;
  bool show_metrics = false;  // metrics.provider is prometheus
  LogOutput& log;
  std::function<std::vector<FailedCheck>()> check_health;  // nothing failed: healthy. Must not block.
  std::string version;
  std::string commit;
  // What the page shows, as JSON: everything, or what is new since an earlier answer. Empty: there is no page.
  std::function<std::string(std::string_view since)> network = {};
  // Lists everything that is wrong, for /troubles; `check_health` lists only what a restart cures. Must not block.
  std::function<std::vector<FailedCheck>()> find_troubles = {};
  // Runs before the metrics are shown, to set those that nothing keeps up to date.
  std::function<void()> update_metrics = {};
  // Returns the JSON of /transactions.json. A peer leaves it empty: a channel's data is for its readers.
  std::function<std::string(std::string_view since)> transactions = {};
  // Runs `ready`, perhaps within the call, when `transactions` is up to date. Requests for them wait for that.
  std::function<base::Handle(base::Task ready)> when_transactions_are_read = {};

  // A route responds once, within the call or later, but not after its handle has been destroyed.
  using Respond = std::move_only_function<void(base::HttpResponse)>;
  using Route = std::function<base::Handle(const base::HttpRequest& request, Respond respond)>;
  // These answer GET and HEAD of their paths in the handler's place, for the clients that may see the page. Only
  // development networks have them. A key such as "PUT /logspec" takes only that method.
  std::map<std::string, Route> routes = {};
  // If set, /version and fabric_version give this release of Fabric, and /version has `version` beside it.
  std::string fabric_release = {};
  // Lists why applications cannot be served, for /readyz. If it is empty, `check_health` answers there. Must not block.
  std::function<std::vector<FailedCheck>()> check_readiness = {};
  // If this is set, /metrics omits the gauges of other channels, so that a channel that was left raises no alert.
  std::function<bool(const std::string& channel)> has_channel = {};
  // If this is set, it replaces `network` for a request under a foreign host name, which gets no text of the log.
  std::function<std::string(std::string_view since)> network_without_log = {};
};

struct OperationsRequest {
  std::string_view method;
  std::string_view path;
  std::string_view body;
  // Neither logs nor metrics nor the network are for everybody who reaches a port with TLS: only for clients with a
  // certificate.
  bool trusted = true;
  std::string_view since = {};  // the argument of that name
  // The client has shown no certificate and is on another machine: it gets neither log levels nor the page.
  bool is_remote = false;
  std::string_view client = {};  // its address
  std::string_view host = {};    // the header of that name
  // Nothing but the client's address vouches for it, and `host` may be a foreign web site's name for this machine.
  bool has_foreign_host = false;
  // The client has shown no certificate, and is another user of this machine, so it may only read.
  bool is_other_user = false;
};

struct OperationsResponse {
  unsigned status = 200;
  std::string content_type = "application/json";
  std::string body;
  std::string allow;                                              // the Allow header of a 405
  std::vector<std::pair<std::string, std::string>> headers = {};  // further ones
};

// Serves /metrics, /healthz, /readyz, /troubles, /version and /logspec; the page of the network at /, and its data at
// /network.json.
class OperationsHandler {
 public:
  OperationsHandler(const base::Executor& executor, OperationsSources sources);
  // Counts what is refused: operations_refused{reason}.
  OperationsResponse Handle(const OperationsRequest& request);
  void CountRefused(const std::string& reason);
  const OperationsSources& sources() const { return sources_; }

 private:
  OperationsResponse Metrics();
  OperationsResponse Health(const std::function<std::vector<FailedCheck>()>& check, bool shows_reasons) const;
  OperationsResponse Version() const;
  OperationsResponse Network(const OperationsRequest& request) const;
  OperationsResponse LogSpec(const OperationsRequest& request);
  OperationsResponse WrongMethod(std::string allow);

  const base::Executor& executor_;
  OperationsSources sources_;
  ProcessMetrics process_;
};

}  // namespace grapevine::runtime
