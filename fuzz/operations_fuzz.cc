// Sends a request to the operations endpoint. Only a trusted PUT changes the log's levels, and those can be read again.
#include "operations/operations_handler.h"
#include "simulation/world.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  return {JoinParts({"PUT", "/logspec", R"({"spec":"gossip.comm,msp=debug:a.=warn:info","b":[{}]})"}),
          JoinParts({"GET", "/transactions.json", "", "[::1]:9443"}), JoinParts({"GET", "/healthz"})};
}

bool Fuzz(std::string_view input) {
  const std::string method = TakePart(input);
  const std::string path = TakePart(input);
  const std::string body = TakePart(input);
  const std::string host = TakePart(input);
  simulation::World world(1);
  base::Metrics metrics;
  runtime::LogOutput log({.write = [](std::string_view) {}});
  const auto secret = [](std::string_view) { return "secret"; };
  runtime::OperationsHandler handler(world.AddHost("peer").executor(), {.metrics = metrics,
                                                                        .log = log,
                                                                        .check_health = {},
                                                                        .version = "1",
                                                                        .commit = "",
                                                                        .network = secret,
                                                                        .transactions = secret});
  const std::string before = log.spec().ToString();
  runtime::OperationsRequest request{.method = method, .path = path, .body = body, .trusted = false, .host = host};
  Require(handler.Handle(request).body != "secret" && log.spec().ToString() == before,
          "a stranger gets and changes nothing");
  request.trusted = true;
  const unsigned status = handler.Handle(request).status;
  const std::string after = log.spec().ToString();
  Require(status == 204 || after == before, "a refused request changes nothing");
  const auto again = runtime::ParseLogSpec(after);
  Require(again && again->ToString() == after, "the levels that are shown can be set again");
  return status < 300;
}

}  // namespace grapevine::fuzz
