#include "dev/page/page_routes.h"

#include <atomic>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "crypto/hash.h"
#include "dev/dev_authorities.h"
#include "dev/page/browser_parts.h"
#include "http/host_name.h"
#include "os/worker_pool.h"
#include "rpc/socket_owner.h"
#include "webui/assembled_page.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::HttpRequest;
using base::HttpResponse;

constexpr std::size_t kPageTokenBytes = 16;
constexpr std::size_t kMaxPeerJobs = 16;  // Further ones are refused.
// A NAT or a VPN may have dropped an older connection without telling either end.
constexpr base::Duration kMaxIdlePageSession = std::chrono::seconds(30);

// One thread at a time uses a session.
struct PageSession {
  base::Result<nlohmann::json> Answer(const PeerJob& job) {
    if (peer != nullptr && loop.WallNow() - last_used < kMaxIdlePageSession) {
      // The peer may have closed a connection while it was idle. Only jobs that read get such a connection.
      auto answer = job.run(*peer);
      if (answer || answer.error().code != base::ErrorCode::kUnavailable) return answer;
    }
    GRAPEVINE_ASSIGN(peer, PeerClient::Connect(waiter, workers, job.profile));
    return job.run(*peer);
  }

  runtime::EventLoop loop;
  runtime::WorkerPool workers{loop, 1};
  Waiter waiter{loop};
  std::unique_ptr<PeerClient> peer;
  std::atomic<bool> is_busy = false;
  base::Result<void> last_outcome;
  base::WallTime last_used{};  // The wall clock also counts the time that a laptop sleeps.
};

// PeerClient blocks, so each job has a thread. Destroying the handle cancels the job's calls, and waits for the thread.
base::Handle PageRoutes::RunJob(const std::shared_ptr<Pool>& pool, PeerJob job, RespondToPage respond) {
  if (pool->running == kMaxPeerJobs) {
    return RefusePage(respond, {base::ErrorCode::kExhausted, "too many requests wait for the peer: try again"});
  }
  ++pool->running;
  if (pool->idle.empty()) pool->idle.push_back(std::make_shared<PageSession>());
  std::shared_ptr<PageSession> session = std::move(pool->idle.back());
  pool->idle.pop_back();
  session->is_busy = true;
  const bool reuses = job.reuses_connection;
  auto wanted = std::make_unique<base::Lifetime>();
  std::thread thread([&executor = pool->executor, session, job = std::move(job),
                      done = wanted->Guard(std::move(respond))]() mutable {
    const auto answer = session->Answer(job);
    session->last_outcome = answer ? base::Result<void>() : std::unexpected(answer.error());
    session->last_used = session->loop.WallNow();
    base::HttpResponse response = PageAnswer(answer);
    session->is_busy = false;
    executor.Post([done = std::move(done), response = std::move(response)]() mutable { done(std::move(response)); });
  });
  return base::Handle([pool, reuses, session, thread = std::move(thread), wanted = std::move(wanted)]() mutable {
    wanted.reset();
    const bool is_cancelled = session->is_busy;
    if (is_cancelled) session->loop.Post([waiter = &session->waiter] { waiter->Interrupt(); });
    thread.join();
    --pool->running;
    if (reuses && !is_cancelled) pool->idle.push_back(session);
  });
}

base::Result<void> PageRoutes::TryJob(Waiter& waiter, PeerJob job) {
  const auto session = std::make_shared<PageSession>();
  pool_->idle.push_back(session);  // RunJob takes the last one.
  bool has_ended = false;
  const base::Handle running = RunJob(pool_, std::move(job), [&](const HttpResponse&) { has_ended = true; });
  const auto waited = waiter.Until([&] { return has_ended; }, Waiter::kForever, "the peer");
  return waited ? session->last_outcome : waited;
}

std::string MakePageToken() { return base::ToHex(DeviceRandomBytes(kPageTokenBytes)); }

// A foreign page can make its own name lead to 127.0.0.1, but the browser still sends that name as Host. It sends
// Origin when a script asks across origins, and Sec-Fetch-Site also when an element does.
base::Result<void> PageAccess::Check(const HttpRequest& request) const {
  const std::string host = EntryOrEmpty(request.headers, "host");
  if (!is_exposed && !runtime::IsLoopbackName(host)) {
    return Fail(ErrorCode::kDenied, "this is served only under the names 127.0.0.1 and localhost");
  }
  const std::string site = EntryOrEmpty(request.headers, "sec-fetch-site");
  const std::string origin = EntryOrEmpty(request.headers, "origin");
  // A proxy may add TLS in front of an exposed server.
  const bool is_own = origin.empty() || origin == "http://" + host || (is_exposed && origin == "https://" + host);
  if (!is_own || (!site.empty() && site != "same-origin" && site != "none")) {
    return Fail(ErrorCode::kDenied, "this is not served to pages of another origin");
  }
  // The time of a comparison of hashes tells nothing about the token.
  if (!token.empty() && crypto::Sha256(EntryOrEmpty(request.arguments, "token")) == crypto::Sha256(token)) return {};
  if (admits_owner) {
    if (rpc::IsOwnerOrRoot(request.client, request.server)) return {};
    return Fail(ErrorCode::kDenied,
                "this connection is not from the user who has started the network: add ?token=... to the address; "
                "`grapevine dev list --json` shows that user the token");
  }
  return Fail(ErrorCode::kDenied,
              "the token is missing or outdated: use the ?token=... of the address that the command has printed");
}

PageRoutes::PageRoutes(base::Executor& executor, std::map<std::string, PageRoute>& table, PageAccess access)
    : table_(table), access_(std::move(access)), pool_(std::make_shared<Pool>(Pool{executor, {}, 0})) {
  static const std::string policy = webui::PolicyOf(kBrowserParts);
  static const std::string html = webui::Assemble(kBrowserParts);
  AddHtml("/", html, policy);
}

void PageRoutes::AddHtml(const std::string& path, const std::string& html, const std::string& policy) {
  table_[path] = [&html, &policy](const HttpRequest&, RespondToPage respond) {
    HttpResponse response = PageResponse(html, "text/html; charset=utf-8");
    response.headers.emplace_back("Content-Security-Policy", policy + "; frame-ancestors 'none'");
    // A site that opens the page must not be able to change its address afterwards.
    response.headers.emplace_back("Cross-Origin-Opener-Policy", "same-origin");
    respond(std::move(response));
    return base::Handle();
  };
}

void PageRoutes::Add(const std::string& name, PageRoute route, const std::string& method) {
  const std::string path = name.starts_with('/') ? name : "/ledger/" + name + ".json";
  table_[path] = [access = access_, route = std::move(route), method](const HttpRequest& request,
                                                                      RespondToPage respond) {
    if (const auto allowed = access.Check(request); !allowed) return RefusePage(respond, allowed.error());
    if ((request.method == "HEAD" ? "GET" : request.method) != method) {
      return RefusePage(respond, {ErrorCode::kInvalid, "the method must be " + method});
    }
    // No form can send this type, and a foreign script would need a permission that the server never gives.
    if (method == "POST" && EntryOrEmpty(request.headers, "content-type") != "application/json") {
      return RefusePage(respond, {ErrorCode::kInvalid, "the Content-Type must be application/json"});
    }
    return route(request, std::move(respond));
  };
}

void PageRoutes::AddImmediate(const std::string& name, std::function<HttpResponse(const HttpRequest&)> answer) {
  Add(name, [answer = std::move(answer)](const HttpRequest& request, RespondToPage respond) {
    respond(answer(request));
    return base::Handle();
  });
}

void PageRoutes::AddJob(const std::string& name, const MakeJob& make, const std::string& method) {
  const auto route = [pool = pool_, make](const HttpRequest& request, RespondToPage respond) {
    const auto question = ParseLedgerQuestion(request.arguments);
    auto job = question ? make(request, *question) : std::unexpected(question.error());
    return job ? RunJob(pool, std::move(*job), std::move(respond)) : RefusePage(respond, job.error());
  };
  Add(name, route, method);
}

std::string EntryOrEmpty(const std::map<std::string, std::string>& entries, const char* name) {
  const auto entry = entries.find(name);
  return entry == entries.end() ? std::string() : entry->second;
}

HttpResponse PageResponse(std::string body, const char* type, unsigned status) {
  return {.status = status,
          .headers = {{"Content-Type", type},
                      {"Cache-Control", "no-store"},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Cross-Origin-Resource-Policy", "same-origin"}},
          .body = std::move(body)};
}

HttpResponse PageAnswer(const base::Result<nlohmann::json>& answer) {
  if (answer) return PageResponse(CompactJson(*answer));
  const ErrorCode code = answer.error().code;
  const std::map<ErrorCode, unsigned> statuses = {
      {ErrorCode::kInvalid, 400}, {ErrorCode::kDenied, 403}, {ErrorCode::kNotFound, 404}};
  const unsigned status = statuses.contains(code) ? statuses.at(code) : 503;
  return PageResponse(CompactJson({{"error", answer.error().message}}), "application/json", status);
}

base::Handle RefusePage(RespondToPage& respond, const base::Error& error) {
  respond(PageAnswer(std::unexpected(error)));
  return {};
}

}  // namespace grapevine::tools
