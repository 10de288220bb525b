// `grapevine explore`: serves the web UI for any peer. It has no route that calls an application's chaincode.
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <charconv>
#include <csignal>
#include <nlohmann/json.hpp>

#include "app/client_choice.h"
#include "app/subcommands.h"
#include "client/lifecycle_client.h"
#include "dev/page/page_routes.h"
#include "ledger/varint.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"

namespace grapevine::app {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using nlohmann::json;

namespace {

// Each block and each hundred keys cost a round trip, so answers are shorter than in a development network.
constexpr LedgerViewBounds kRemoteBounds{.examined_keys = 1000, .read_bytes = 4UL << 20, .read_blocks = 10};
constexpr base::Duration kExplorerRequestTimeout = std::chrono::seconds(30);
constexpr char kRemoteKeysAtOnce[] = "100";

state::Version VersionOfEntry(const json& entry) {
  return {entry.at("block").get<std::uint64_t>(), entry.at("transaction").get<std::uint64_t>()};
}

// The ledger of any peer, as a user may read it: blocks come from `qscc`, and keys from `_state`. It serves one
// request, and stores nothing. Open asks for the height.
class RemoteLedger final : public follower::JudgedState {
 public:
  RemoteLedger(PeerClient& peer, std::string channel) : peer_(peer), channel_(std::move(channel)) {}

  std::uint64_t height() const override { return height_; }
  // A peer names its first block only when it refuses an earlier one, so this is 0 until a Read has failed.
  std::uint64_t first_block() const override { return first_block_; }

  Result<void> Open() {
    const auto info = AskChain("GetChainInfo", "");
    if (!info) return std::unexpected(info.error());
    height_ = ledger::VarintField(*info, 1);
    return {};
  }

  Result<base::Bytes> Read(std::uint64_t number) const override {
    return AskChain("GetBlockByNumber", std::to_string(number));
  }

  Result<base::Bytes> ReadByTransactionId(ByteView id) const override {
    return AskChain("GetBlockByTxID", std::string(id));
  }

  using JudgedState::Chaincodes;
  Result<std::vector<std::string>> Chaincodes() const override { return LifecycleClient(peer_, channel_).Defined(); }

  Result<std::optional<state::StoredValue>> Get(ByteView name_space, ByteView key) const override {
    std::optional<state::StoredValue> value;
    const auto scanned =
        Scan(name_space, key, std::string(key) + '\0', [&](ByteView, const state::StoredValue& stored) {
          value = stored;
          return false;
        });
    if (!scanned) return std::unexpected(scanned.error());
    return value;
  }

  Result<void> Scan(ByteView name_space, ByteView start, ByteView end,
                    const std::function<bool(ByteView key, const state::StoredValue&)>& visit) const override {
    std::string next(start);
    const auto read = [&](const json& part) {
      next.clear();
      for (const json& entry : part.at("entries")) {
        state::StoredValue stored;
        stored.value = BytesOfEntry(entry);
        stored.version = VersionOfEntry(entry);
        if (!visit(entry.value("key", ""), stored)) return;
      }
      next = part.value("next", "");
    };
    while (true) {
      auto asked = AskState(peer_, channel_,
                            {"GetRange", std::string(name_space), next, std::string(end), kRemoteKeysAtOnce}, read);
      if (!asked || next.empty()) return asked;
    }
  }

  Result<std::vector<state::Version>> VersionsOf(ByteView chaincode, ByteView key, std::size_t max) const override {
    std::vector<state::Version> versions;
    const auto read = [&](const json& answer) {
      for (const json& change : answer.at("history")) {
        if (versions.size() < max) versions.push_back(VersionOfEntry(change));
      }
    };
    const auto asked = AskState(peer_, channel_, {"GetHistory", std::string(chaincode), std::string(key)}, read);
    if (!asked) return std::unexpected(asked.error());
    return versions;
  }

 private:
  // Peers have one status for all errors, so their messages are matched.
  Result<base::Bytes> AskChain(const char* function, std::string argument) const {
    constexpr ByteView kFirstBlock = "First available block = [";
    auto answer = peer_.Propose(
        {.channel = channel_, .chaincode = "qscc", .arguments = {function, channel_, std::move(argument)}});
    if (answer) return base::Bytes(std::move(*answer));
    const std::string& message = answer.error().message;
    if (message.contains("no such transaction ID")) answer.error().code = base::ErrorCode::kNotFound;
    if (const std::size_t found = message.find(kFirstBlock); found != std::string::npos) {
      std::from_chars(message.data() + found + kFirstBlock.size(), message.data() + message.size(), first_block_);
    }
    return std::unexpected(answer.error());
  }

  PeerClient& peer_;
  const std::string channel_;
  std::uint64_t height_ = 0;
  mutable std::uint64_t first_block_ = 0;
};

// If one of several channels refuses the user, the views say so, and the page still offers the other channels.
Result<json> DescribeExplored(const std::string& only, const LedgerQuestion& question, PeerClient& peer) {
  const auto channels = only.empty() ? ListPeerChannels(peer) : std::vector{only};
  if (!channels && channels.error().code != ErrorCode::kInvalid) return std::unexpected(channels.error());
  if (!channels) return base::Wrap(channels.error(), "the peer lists no channels for this user; name one with -c");
  RemoteLedger ledger(peer, question.channel.empty() ? channels->front() : question.channel);
  if (auto opened = ledger.Open(); !opened && channels->size() == 1) return std::unexpected(opened.error());
  const json own = {{"name", peer.profile().address}, {"height", ledger.height()}};
  return json{{"explorer", true},
              {"generation", ""},
              {"stamp", ledger.height()},
              {"channels", *channels},
              {"peers", json::array({own})}};
}

Result<json> AnswerRemotely(const LedgerView& view, const LedgerQuestion& question, PeerClient& peer) {
  RemoteLedger remote(peer, question.channel);
  if (auto opened = remote.Open(); !opened) return std::unexpected(opened.error());
  const BrowsedLedger ledger{.blocks = remote, .bounds = kRemoteBounds};
  auto answer = view.answer(ledger, question);
  // A list that has run into a snapshot now knows where to end.
  if (!answer && remote.first_block() > 0) return view.answer(ledger, question);
  return answer;
}

struct ExploreOptions {
  ClientArguments client;
  std::uint16_t port = 0;
};

base::Result<void> Explore(const ExploreOptions& options, std::ostream& out) {
  const auto chosen = ChooseClient(options.client, runtime::ReadProcessEnvironment(), "User1");
  if (!chosen) return std::unexpected(chosen.error());
  runtime::EventLoop loop;
  Waiter waiter(loop);
  const runtime::SignalWatch interrupted(loop, SIGINT, [&] { waiter.Interrupt(); });
  const runtime::SignalWatch terminated(loop, SIGTERM, [&] { waiter.Interrupt(); });
  runtime::WorkerPool workers(loop, 1);
  auto peer = PeerClient::Connect(waiter, workers, chosen->profile);
  const auto shown = peer ? DescribeExplored(options.client.channel, {}, **peer) : std::unexpected(peer.error());
  if (!shown) return std::unexpected(shown.error());
  peer->reset();

  const std::string token = MakePageToken();
  std::map<std::string, PageRoute> table;
  PageRoutes routes(loop, table, {.token = token});
  const auto add = [&](const char* name, const auto& answer) {
    routes.AddJob(name, [&chosen, answer](const base::HttpRequest&, const LedgerQuestion& question) {
      return PeerJob{.profile = chosen->profile, .run = std::bind_front(answer, question), .reuses_connection = true};
    });
  };
  for (const LedgerView& view : kLedgerViews) add(view.name, std::bind_front(AnswerRemotely, view));
  for (const PeerView& view : kPeerViews) add(view.name, view.answer);
  add("overview", std::bind_front(DescribeExplored, options.client.channel));
  const auto server = runtime::HttpServer::Listen(
      loop, {.listen_address = fmt::format("127.0.0.1:{}", options.port), .connection_time = kExplorerRequestTimeout},
      [&table](const base::HttpRequest& request, RespondToPage respond) {
        if (!table.contains(request.path)) return RefusePage(respond, {ErrorCode::kNotFound, "there is no such route"});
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
  command->footer(
      "It connects as `grapevine chaincode` does, so the peer decides what the user sees.\n"
      "Example:\n"
      "  grapevine explore --address peer0.org1.example.com:7051 --tls-root ca.crt --msp ./user/msp --msp-id Org1MSP");
}

}  // namespace grapevine::app
