// Sends an unauthenticated health request. Check and Watch agree on it, and a watcher gets each change once.
#include "connected_client.h"
#include "node/serving/health_service.h"

namespace grapevine::fuzz {

namespace {

struct HealthWatcher final : base::StreamHandler {
  void OnMessage(base::Bytes message) override { messages += message.view(); }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { end = status.code; }

  std::string messages;
  std::optional<base::StatusCode> end;
};

}  // namespace

std::vector<std::string> Seeds() { return {"", "\n\017gateway.Gateway"}; }

bool Fuzz(std::string_view input) {
  constexpr std::size_t kMaxWatchBytes = 1024;
  ConnectedClient client;
  node::HealthService service(client.peer.server(), [] { return std::string(); });
  const base::UnaryResult checked = client.Call("/grpc.health.v1.Health/Check", input);
  HealthWatcher watcher;
  const auto stream = client.connection->Open("/grpc.health.v1.Health/Watch", {});
  stream->SetHandler(watcher);
  stream->Read(10);
  for (const bool is_serving : {true, true, false}) {
    service.SetServing(is_serving);
    stream->Send(base::Bytes::Copy(input));
    client.world.scheduler().RunFor(ConnectedClient::kTimeout);
  }
  if (input.size() > kMaxWatchBytes) {
    Require(watcher.end == base::StatusCode::kResourceExhausted, "a large request is refused");
  } else if (checked.status.ok()) {
    Require(checked.response.view() == "\x08\x01" && watcher.messages == "\x08\x01\x08\x02", "each status comes once");
  } else if (checked.status.code == base::StatusCode::kNotFound) {
    Require(watcher.messages == "\x08\x03" && !watcher.end, "an unknown service is reported once");
  } else {
    Require(watcher.messages.empty() && watcher.end == checked.status.code, "both methods refuse a malformed request");
  }
  return checked.status.ok();
}

}  // namespace grapevine::fuzz
