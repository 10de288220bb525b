// The HTTP side of the web UI, which `dev` and `explore` share: who may ask, and the form of the answers.
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "client/peer_client.h"
#include "dev/page/ledger_views.h"
#include "http/http_server.h"

namespace grapevine::tools {

using PageRoute = runtime::HttpServer::Handler;
using RespondToPage = runtime::HttpServer::Respond;

struct PageAccess {
  std::string token{};        // A request for data needs it as the argument "token".
  bool is_exposed = false;    // The server may have any name, so only the token protects it.
  bool admits_owner = false;  // Connections from this process's user and from root need no token.

  // Fails with kDenied if another site asks, or a client lacks the token that it needs.
  base::Result<void> Check(const base::HttpRequest& request) const;
};

// A request that is answered by calling a peer as a user.
struct PeerJob {
  ClientProfile profile;
  std::function<base::Result<nlohmann::json>(PeerClient&)> run;  // It runs on another thread.
  bool reuses_connection = false;  // Set it only if all jobs of the server have the same profile, and only read.
};
struct PageSession;

// Adds routes to a server's table, which must outlive this object. The routes run on `executor`.
class PageRoutes {
 public:
  // Adds the page itself at /. It holds no data, so every client may load it.
  PageRoutes(base::Executor& executor, std::map<std::string, PageRoute>& table, PageAccess access);

  // The texts must outlive the table.
  void AddHtml(const std::string& path, const std::string& html, const std::string& policy);
  // These add /ledger/NAME.json, or the path `name` if that begins with a slash. Access and method are checked first.
  void Add(const std::string& name, PageRoute route, const std::string& method = "GET");
  void AddImmediate(const std::string& name, std::function<base::HttpResponse(const base::HttpRequest&)> answer);
  using MakeJob = std::function<base::Result<PeerJob>(const base::HttpRequest&, const LedgerQuestion&)>;
  void AddJob(const std::string& name, const MakeJob& make, const std::string& method = "GET");
  // Runs a job without a request, and returns its error. It blocks while it runs `waiter`, whose loop is the executor.
  base::Result<void> TryJob(Waiter& waiter, PeerJob job);

 private:
  struct Pool {
    base::Executor& executor;
    std::vector<std::shared_ptr<PageSession>> idle;
    std::size_t running;
  };
  static base::Handle RunJob(const std::shared_ptr<Pool>& pool, PeerJob job, RespondToPage respond);

  std::map<std::string, PageRoute>& table_;
  const PageAccess access_;
  const std::shared_ptr<Pool> pool_;
};

std::string MakePageToken();
std::string EntryOrEmpty(const std::map<std::string, std::string>& entries, const char* name);
base::HttpResponse PageResponse(std::string body, const char* type = "application/json", unsigned status = 200);
// An error becomes {"error"} with a status that suits its code.
base::HttpResponse PageAnswer(const base::Result<nlohmann::json>& answer);
// Responds with an error, and returns the empty handle of such a route.
base::Handle RefusePage(RespondToPage& respond, const base::Error& error);

}  // namespace grapevine::tools
