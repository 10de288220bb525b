// `grapevine explore`: serves the web UI for any peer. It has no route that calls an application's chaincode.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <csignal>
#include <nlohmann/json.hpp>

#include "base/access_table.h"
#include "cli/client_choice.h"
#include "cli/subcommands.h"
#include "client/remote_ledger.h"
#include "dev/page/page_routes.h"
#include "os/signal_watch.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Result;
using nlohmann::json;

namespace {

// Blocks and keys cross a network, so answers are shorter than in a development network.
constexpr LedgerViewBounds kRemoteBounds{.examined_keys = 1000, .read_bytes = 4UL << 20};
constexpr base::Duration kExplorerRequestTimeout = std::chrono::seconds(30);

// If one of several channels refuses the user, the views say so, and the page still offers the other channels.
Result<json> DescribeExplored(const std::string& only, const LedgerQuestion& question, PeerClient& peer) {
  const auto channels = only.empty() ? ListPeerChannels(peer) : std::vector{only};
  if (!channels && channels.error().code != ErrorCode::kInvalid) return std::unexpected(channels.error());
  if (!channels) return base::Wrap(channels.error(), "the peer lists no channels for this user; name one with -c");
  const auto ledger = RemoteLedger::Open(peer, question.channel.empty() ? channels->front() : question.channel);
  if (!ledger && channels->size() == 1) return std::unexpected(ledger.error());
  const std::uint64_t height = ledger ? (*ledger)->height() : 0;
  const json own = {{"name", peer.profile().address}, {"height", height}};
  return json{{"explorer", true},
              {"generation", ""},
              {"stamp", height},
              {"channels", *channels},
              {"peers", json::array({own})}};
}

Result<json> AnswerRemotely(const LedgerView& view, const LedgerQuestion& question, PeerClient& peer) {
  GRAPEVINE_ASSIGN(const auto& remote, RemoteLedger::Open(peer, question.channel, question.height));
  return view.answer({.blocks = *remote,
                      .bounds = kRemoteBounds,
                      .remote = remote.get(),
                      .delivered_sets = DeliveredPrivateSets(peer, question.channel)},
                     question);
}

struct ExploreOptions {
  ClientArguments client;
  std::uint16_t port = 0;
};

base::Result<void> Explore(const ExploreOptions& options, std::ostream& out) {
  ClientArguments client = options.client;
  client.only_reads = true;
  const auto chosen = ChooseClient(client, runtime::ReadProcessEnvironment(), "User1");
  if (!chosen) return std::unexpected(chosen.error());
  runtime::EventLoop loop;
  Waiter waiter(loop);
  const runtime::SignalWatch interrupted(loop, SIGINT, [&] { waiter.Interrupt(); });
  const runtime::SignalWatch terminated(loop, SIGTERM, [&] { waiter.Interrupt(); });

  const std::string token = MakePageToken();
  std::map<std::string, PageRoute> table;
  PageRoutes routes(loop, table, {.token = token});
  // The first page gets the connection of this check, which spares it the handshakes.
  const PeerJob check{.profile = chosen->profile,
                      .run = std::bind_front(DescribeExplored, options.client.channel, LedgerQuestion()),
                      .reuses_connection = true};
  GRAPEVINE_TRY(routes.TryJob(waiter, check));
  const auto add = [&](const char* name, const auto& answer) {
    routes.AddJob(name, [&chosen, answer](const base::HttpRequest&, const LedgerQuestion& question) {
      return PeerJob{.profile = chosen->profile, .run = std::bind_front(answer, question), .reuses_connection = true};
    });
  };
  for (const LedgerView& view : kLedgerViews) add(view.name, std::bind_front(AnswerRemotely, view));
  for (const PeerView& view : kPeerViews) add(view.name, view.answer);
  add("overview", std::bind_front(DescribeExplored, options.client.channel));
  const auto server = runtime::HttpServer::Listen(
      loop,
      {.listen_address = fmt::format("127.0.0.1:{}", options.port),
       .connection_time = kExplorerRequestTimeout,
       .max_body_bytes = base::LargestRequestOf(base::Listener::kExplorer)},
      [&table](const base::HttpRequest& request, RespondToPage respond) {
        if (!table.contains(request.path) || base::FindAccessRule(base::Listener::kExplorer, request.path) == nullptr) {
          return RefusePage(respond, {ErrorCode::kNotFound, "there is no such route"});
        }
        return table.at(request.path)(request, std::move(respond));
      });
  if (!server) return std::unexpected(server.error());
  fmt::print(out, "Exploring {} as a user of {}, read-only:\n\n  http://{}/?token={}\n\nCtrl-C ends it.\n",
             Printable(chosen->profile.address), Printable(chosen->profile.msp_id), (*server)->address(), token);
  out.flush();
  loop.RunUntil([&] { return waiter.is_interrupted(); }, Waiter::kForever);
  return {};
}

}  // namespace

void AddExploreCommand(CLI::App& app, CommandContext& context) {
  CLI::App* const command = app.add_subcommand("explore", "Browse the ledger of any peer, Fabric's too, in a web UI");
  ExploreOptions& options = context.OnRun(*command, Explore);
  command->add_option(kChannelOption, options.client.channel, "The channel to offer (default: all)")
      ->type_name("CHANNEL");
  command->add_option("--port", options.port, "Port on 127.0.0.1 (default: a free one)")->type_name("PORT");
  AddClientOptions(*command, options.client);
  AddProfileOptions(*command, options.client);
  command->footer(
      "It connects as `grapevine chaincode` does, so the peer decides what the user sees.\n"
      "Example:\n"
      "  grapevine explore --address peer0.org1.example.com:7051 --tls-root ca.crt --msp ./user/msp --msp-id Org1MSP");
}

}  // namespace grapevine::tools
