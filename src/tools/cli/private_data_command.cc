// `grapevine privatedata status | accept-loss`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "admin/admin_protocol.h"
#include "cli/peer_choice.h"
#include "cli/subcommands.h"
#include "cli/text_table.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct PrivateDataOptions {
  NodeTarget target;
  std::string chaincode;
  std::string collection;
  std::optional<std::uint64_t> through;
};

std::string NumberIn(const json& entry, const char* name) {
  return std::to_string(entry.value(name, std::uint64_t{0}));
}

void PrintMissing(const json& collection, std::ostream& out) {
  const json& newest = collection["missingSets"][0];
  const std::string id = newest.value("id", "");  // none if its block was never here
  fmt::print(out, "{}: {} missing, the first since {}; the newest is of {}block {}\n",
             Printable(collection.value("chaincode", "") + "/" + collection.value("collection", "")),
             NumberIn(collection, "missing"), Printable(collection.value("missingSince", "")),
             id.empty() ? "" : fmt::format("transaction {} in ", Printable(id)), NumberIn(newest, "block"));
  std::string asked;
  for (const json& peer : collection.value("asked", json::array())) {
    asked += (asked.empty() ? "" : ", ") + peer.get<std::string>();
  }
  fmt::print(out, "  asked without success: {}\n", asked.empty() ? "no peer yet" : Printable(asked));
}

void PrintLoss(const std::string& chaincode, const std::string& collection, const json& loss, std::ostream& out) {
  fmt::print(out, "{}: ", Printable(chaincode + "/" + collection));
  if (!loss.contains("lastBlock")) {
    const bool is_member = loss.value("state", "") != "notMember";
    return fmt::print(out, "{}\n", is_member ? "no key lacks its value" : "this organisation is no member");
  }
  fmt::print(out, "{}{} keys of blocks {} to {} lack their values{}; queries {}\n",
             loss.contains("mayLackMore") ? "at least " : "", NumberIn(loss, "lackingKeys"),
             NumberIn(loss, "firstBlock"), NumberIn(loss, "lastBlock"),
             loss.contains("acceptedThrough") ? ", accepted through block " + NumberIn(loss, "acceptedThrough") : "",
             loss.value("refusesQueries", false) ? "are refused" : "answer without them");
}

void PrintProgress(const json& channel, std::ostream& out) {
  const bool is_comparing = channel.value("comparing", false);
  if (is_comparing || channel.contains("olderBlocks")) {
    const json older = channel.value("olderBlocks", json::object());
    fmt::print(
        out, "the store is {}{}\n", is_comparing ? "being compared with all blocks" : "looking at older blocks",
        older.empty() ? "" : fmt::format(": at block {} of {}", NumberIn(older, "next"), NumberIn(older, "end")));
  } else if (channel.contains("comparing")) {
    fmt::print(out, "the store has been compared with all blocks\n");
  }
}

void PrintErasure(const json& unerased, std::ostream& out) {
  bool is_erased = !unerased.empty();  // A peer of release 0.7 does not tell.
  for (const auto& [kind, line] :
       {std::pair{"purged", "purged values are being erased from the disk"},
        {"expired", "expired values wait for their erasure from the disk"},
        {"uncommitted", "uncommitted sets may have purged keys, which they keep for an hour"},
        {"fabric", "the Fabric peer's stores may still have purged or expired values"}}) {
    if (!unerased.value(kind, false)) continue;
    fmt::print(out, "{}\n", line);
    is_erased = false;
  }
  if (is_erased) fmt::print(out, "no purged or expired value waits for its erasure from the disk\n");
}

void PrintPrivateData(const json& channel, std::ostream& out) {
  const std::string name = Printable(channel.value("channel", ""));
  const std::string pushed =
      fmt::format("{} pushed sets wait for their transactions", NumberIn(channel["pushed"], "sets"));
  if (channel.contains("unavailable")) {
    return fmt::print(out, "channel {}: {}; {}\n", name, pushed, Printable(channel.value("unavailable", "")));
  }
  fmt::print(out, "channel {}: private data of blocks below {}; {}\n", name, NumberIn(channel, "height"), pushed);
  if (channel.contains("lost")) {
    const json& lost = channel["lost"];
    fmt::print(out, "private data of blocks below {} was lost: since {} what is missing is asked of other members\n",
               NumberIn(lost, "height"), Printable(lost.value("since", "")));
  }
  PrintProgress(channel, out);
  const json& collections = channel["collections"];
  if (channel.value("height", std::uint64_t{0}) == 0)
    return fmt::print(out, "the store has not counted its sets yet\n");
  if (collections.empty()) return fmt::print(out, "no collection has any for this organisation\n");
  PrintErasure(channel.value("unerased", json::object()), out);
  TextTable table = {{"CHAINCODE", "COLLECTION", "SETS", "BYTES", "MISSING", "EXPIRED", "PURGED KEYS", "STATE"}};
  for (const json& collection : collections) {
    table.push_back({collection.value("chaincode", ""), collection.value("collection", ""),
                     NumberIn(collection, "sets"), NumberIn(collection, "bytes"), NumberIn(collection, "missing"),
                     NumberIn(collection, "expired"), NumberIn(collection, "purged"),
                     collection.value("completeness", json::object()).value("state", "unchecked")});
  }
  PrintRows(table, out);
  for (const json& collection : collections) {
    if (collection.contains("missingSets")) PrintMissing(collection, out);
    const json loss = collection.value("completeness", json::object());
    if (loss.contains("lastBlock"))
      PrintLoss(collection.value("chaincode", ""), collection.value("collection", ""), loss, out);
  }
}

Result<json> AskFor(AdminClient& client, const std::string& channel) {
  return CallNode(client, kAdminPrivateData, CompactJson({{"channel", channel}}));
}

// One that is stopped, passed on only or not open yet has an entry that says so.
Result<json> AskForAll(AdminClient& client) {
  GRAPEVINE_ASSIGN(const auto& status, CallNode(client, kAdminStatus, "{}"));
  json all = json::array();
  for (const json& channel : status.value("channels", json::array())) {
    const std::string name = channel.value("channel", "");
    auto answer = AskFor(client, name);
    if (!answer) {
      // The failure may mean that the whole node is gone.
      GRAPEVINE_TRY(CallNode(client, kAdminChannels, "{}"));
      const json kept = channel.value("privateData", json::object());
      answer = json{{"channel", name},
                    {"height", 0},
                    {"pushed", {{"sets", kept.value("sets", 0ULL)}, {"bytes", kept.value("bytes", 0ULL)}}},
                    {"collections", json::array()},
                    {"unavailable", answer.error().message}};
    }
    all.push_back(std::move(*answer));
  }
  return all;
}

// Whether there is anything that could be told.
Result<bool> ShowStatus(const PrivateDataOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& client, ConnectTo(options.target));
  json channels = json::array();
  if (options.target.channel.empty()) {
    GRAPEVINE_ASSIGN(channels, AskForAll(*client));
  } else {
    GRAPEVINE_ASSIGN(auto&& one, AskFor(*client, options.target.channel));
    channels.push_back(std::move(one));
  }
  const bool has_any = channels.empty() || std::ranges::any_of(channels, [](const json& channel) {
                         return !channel.contains("unavailable");
                       });
  if (options.target.json) {
    fmt::print(out, "{}\n", PrintableJson({{"channels", std::move(channels)}}));
    return has_any;
  }
  if (channels.empty()) fmt::print(out, "the peer is in no channel\n");
  for (const json& channel : channels) PrintPrivateData(channel, out);
  return has_any;
}

// The operator names the block, so that no loss is accepted that came after the one that was shown.
Result<void> AcceptLoss(const PrivateDataOptions& options, std::ostream& out) {
  GRAPEVINE_TRY(options.through ? CheckOwnPeer(options.target) : Result<void>());
  GRAPEVINE_ASSIGN(const auto& client, ConnectTo(options.target));
  json request = {
      {"channel", options.target.channel}, {"chaincode", options.chaincode}, {"collection", options.collection}};
  auto loss = CallNode(*client, kAdminPrivateLoss, CompactJson(request));
  if (loss && options.through) {
    request["through"] = std::to_string(*options.through);
    loss = CallNode(*client, kAdminAcceptLoss, CompactJson(request));
    if (loss) loss = CallNode(*client, kAdminPrivateLoss, CompactJson(request));
  }
  if (!loss) return std::unexpected(loss.error());
  if (options.target.json) {
    fmt::print(out, "{}\n", PrintableJson(*loss));
    return {};
  }
  PrintLoss(options.chaincode, options.collection, *loss, out);
  if (loss->contains("unacceptedSets")) {
    fmt::print(out,
               "{} sets of blocks up to {} are missing; those of valid transactions stop listeners for private data\n",
               NumberIn(*loss, "unacceptedSets"), NumberIn(*loss, "lastSetBlock"));
  }
  if (loss->contains("awaitedThrough")) {
    fmt::print(out, "blocks up to {} wait for its values, whose holders are unreachable but still endorse\n",
               NumberIn(*loss, "awaitedThrough"));
  }
  const bool is_incomplete = loss->value("state", "") == "incomplete";
  if (is_incomplete || loss->contains("unacceptedSets") || loss->contains("awaitedThrough")) {
    const std::uint64_t last_key = is_incomplete ? loss->value("lastBlock", std::uint64_t{0}) : 0;
    fmt::print(out, "to accept this loss, repeat the command with --through {}\n",
               std::max({last_key, loss->value("lastSetBlock", std::uint64_t{0}),
                         loss->value("awaitedThrough", std::uint64_t{0})}));
  }
  return {};
}

void AddAcceptLossCommand(CLI::App& data, CommandContext& context) {
  CLI::App* accept = data.add_subcommand(
      "accept-loss", "Show what a collection lacks, and let queries and listeners go on without it");
  const auto options = std::make_shared<PrivateDataOptions>();
  AddTargetOptions(*accept, options->target);
  accept->add_option(kChannelOption, options->target.channel, "The channel")->type_name("CHANNEL")->required();
  accept->add_option("chaincode", options->chaincode, "The chaincode's name")->required();
  accept->add_option("collection", options->collection, "The collection's name")->required();
  accept->add_option("--through", options->through, "Accept the loss of values up to this block")->type_name("BLOCK");
  accept->callback([&context, options] {
    if (const auto done = AcceptLoss(*options, context.out); !done) context.Fail(done.error());
  });
  accept->footer(
      "Without --through, the command only shows the loss. An acceptance holds for this peer, and cannot be "
      "withdrawn.\n"
      "It deletes nothing, and the peer goes on asking for the values.\n"
      "Examples:\n"
      "  grapevine privatedata accept-loss -c mychannel marbles prices\n"
      "  grapevine privatedata accept-loss -c mychannel marbles prices --through 1200");
}

}  // namespace

void AddPrivateDataCommand(CLI::App& app, CommandContext& context) {
  CLI::App* data = app.add_subcommand("privatedata", "Inspect the private data of a running peer");
  data->require_subcommand(1);
  CLI::App* status = data->add_subcommand("status", "Show what is held, missing, expired and purged, by collection");
  const auto options = std::make_shared<PrivateDataOptions>();
  AddTargetOptions(*status, options->target);
  status->add_option(kChannelOption, options->target.channel, "Only this channel")->type_name("CHANNEL");
  status->callback([&context, options] {
    const auto shown = ShowStatus(*options, context.out);
    if (!shown) return context.Fail(shown.error());
    if (!*shown) context.status = 1;
  });
  status->footer(
      "A set is what one transaction wrote to one collection. Only collections of which the peer's organisation\n"
      "is a member are shown. The exit status is 1 if there is no channel for which the peer can report.\n"
      "Examples:\n"
      "  grapevine privatedata status\n"
      "  grapevine privatedata status -c mychannel --json");
  AddAcceptLossCommand(*data, context);
}

}  // namespace grapevine::tools
