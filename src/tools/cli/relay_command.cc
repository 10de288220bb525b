// `grapevine relay`: other peers that get their blocks from a running node.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "cli/subcommands.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct RelayOptions {
  NodeTarget target;
  std::string ca_file;
};

void PrintRelayed(const json& channel, std::ostream& out) {
  const std::string source = Printable(channel.value("source", ""));
  fmt::print(out, "channel {}: height {}, {}{}\n", Printable(channel.value("channel", "")),
             channel.value("height", std::uint64_t{0}),
             source.empty() ? "pulls from no orderer" : fmt::format("pulls from {}", source),
             channel.value("supplied", false) ? "" : ", sends peers away");
}

// Quoted as JSON, which YAML reads: addresses are what others wrote into the channel's configuration.
void PrintOverrides(const json& overrides, std::ostream& out) {
  if (overrides.empty()) return;
  fmt::print(out,
             "\nFor core.yaml of each peer, which reads it when it starts:\n\npeer:\n  deliveryclient:\n    "
             "addressOverrides:\n");
  for (const json& entry : overrides) {
    fmt::print(out, "      - from: {}\n        to: {}\n", PrintableJson(entry["from"]), PrintableJson(entry["to"]));
    if (entry.contains("caCertsFile"))
      fmt::print(out, "        caCertsFile: {}\n", PrintableJson(entry["caCertsFile"]));
  }
}

void PrintRelay(const json& relay, std::ostream& out) {
  fmt::print(out, "peers get blocks at {}{}\n", Printable(relay.value("endpoint", "")),
             relay.value("tls", false) ? " by TLS 1.2 or 1.3" : " without TLS");
  for (const json& channel : relay["channels"]) PrintRelayed(channel, out);
  for (const json& finding : relay["findings"]) {
    fmt::print(out, "{:7} {}; {}\n", finding.value("severity", ""), Printable(finding.value("rule", "")),
               Printable(finding.value("remedy", "")));
  }
  PrintOverrides(relay["overrides"], out);
}

// Whether nothing is in the way.
Result<bool> CheckRelay(const RelayOptions& options, std::ostream& out) {
  const json question = {{"channel", options.target.channel}, {"caCertsFile", options.ca_file}};
  GRAPEVINE_ASSIGN(const auto& relay, CallNode(options.target, kAdminRelay, CompactJson(question)));
  if (options.target.json) {
    fmt::print(out, "{}\n", PrintableJson(relay));
  } else {
    PrintRelay(relay, out);
  }
  return std::ranges::none_of(relay["findings"],
                              [](const json& finding) { return finding.value("severity", "") == "error"; });
}

}  // namespace

void AddRelayCommand(CLI::App& app, CommandContext& context) {
  CLI::App* relay = app.add_subcommand("relay", "Let Fabric's peers get their blocks from a running Grapevine peer");
  relay->require_subcommand(1);
  CLI::App* check =
      relay->add_subcommand("check", "Check the relay setup, and print the core.yaml settings for Fabric's peers");
  const auto options = std::make_shared<RelayOptions>();
  AddTargetOptions(*check, options->target);
  check->add_option(kChannelOption, options->target.channel, "Only this channel")->type_name("CHANNEL");
  check
      ->add_option("--ca-file", options->ca_file,
                   "Path of the relay's TLS CA on Fabric's peers (default: the relay's peer.tls.rootcert.file)")
      ->type_name("PATH");
  check->callback([&context, options] {
    const auto checked = CheckRelay(*options, context.out);
    if (!checked) return context.Fail(checked.error());
    if (!*checked) context.status = 1;
  });
  check->footer(
      "The exit status is 1 if a problem is found. A peer's overrides apply to all of its channels: the relay must\n"
      "be in each of them. docs/operate/relay.md says what happens when the relay or the orderers fail.\n"
      "Examples:\n"
      "  grapevine relay check\n"
      "  grapevine relay check -c mychannel --ca-file /etc/hyperledger/fabric/relay-ca.pem");
}

}  // namespace grapevine::tools
