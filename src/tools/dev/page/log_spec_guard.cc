#include "dev/page/log_spec_guard.h"

#include <algorithm>
#include <memory>

namespace grapevine::app {

void GuardLogSpec(const DevWorld& world, const PageAccess& access, runtime::OperationsSources& sources) {
  const auto handler = std::make_shared<runtime::OperationsHandler>(world.waiter.loop(), sources);
  sources.routes["PUT /logspec"] = [&world, access, handler](base::HttpRequest request, RespondToPage respond) {
    // Scripts may reach a peer by its name in /etc/hosts. Browsers may not, and they send Origin with every PUT.
    std::string& host = request.headers["host"];
    const bool names_peer = std::ranges::count(world.plan.peers, host.substr(0, host.rfind(':')), &DevNode::name) > 0;
    if (names_peer && !request.headers.contains("origin")) host = "localhost";
    if (const auto allowed = access.Check(request); !allowed) return RefusePage(respond, allowed.error());
    const auto answer = handler->Handle(
        {.method = request.method, .path = request.path, .body = request.body, .client = request.client});
    respond(PageResponse(answer.body, "application/json", answer.status));
    return base::Handle();
  };
}

}  // namespace grapevine::app
