// `grapevine channel config`: shows a channel's configuration as a person reads it, or as JSON.
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>

#include "base/utc_time.h"
#include "cli/reconfig/access_options.h"
#include "cli/reconfig/commands.h"
#include "cli/text_table.h"
#include "client/decoding/config_changes.h"
#include "msp/certificate_bundle.h"
#include "msp/config_values.h"
#include "msp/revocation_list.h"
#include "orderer/configuration.pb.h"
#include "peer/configuration.pb.h"
#include "reconfig/consensus.h"

namespace grapevine::tools::reconfig {

using nlohmann::json;

namespace {

struct ConfigOptions {
  AccessOptions access;
  bool json = false;
};

json DescribeOrganizations(const ConfigGroup& channel) {
  std::map<std::string, json> by_path;
  for (const std::string section : {kApplicationGroup, kOrdererGroup}) {
    for (const auto& entry : ChildOf(channel, section).groups()) {
      const auto anchors = ValueOf<::protos::AnchorPeers>(entry.second, "AnchorPeers");
      std::vector<std::string> addresses = AddressesIn(entry.second, kEndpointsValue);
      for (const auto& anchor : anchors.anchor_peers()) addresses.push_back(JoinAddress(anchor.host(), anchor.port()));
      const ::msp::FabricMSPConfig definition = MspOf(entry.second);
      std::set<std::string> revoked;
      for (const std::string& bytes : definition.revocation_list()) {
        if (const auto list = msp::RevocationList::Parse(bytes))
          revoked.insert(list->serials().begin(), list->serials().end());
      }
      const std::string path = fmt::format("/Channel/{}/{}", section, entry.first);
      by_path[path] = {{"mspId", msp::MspIdOfGroup(entry.second)},
                       {"path", path},
                       {section == kOrdererGroup ? "endpoints" : "anchorPeers", addresses},
                       {"nodeOUs", definition.fabric_node_ous().enable()},
                       {"revoked", revoked}};
    }
  }
  json organizations = json::array();
  for (const auto& entry : by_path) organizations.push_back(entry.second);
  return organizations;
}

void AddPolicies(const ConfigGroup& group, const std::string& path, json& policies) {
  for (const auto& entry : group.policies())
    policies[path + "/" + entry.first] = ChannelPolicyText(entry.second.policy());
  for (const auto& entry : group.groups()) AddPolicies(entry.second, path + "/" + entry.first, policies);
}

json DescribeCertificates(const ConfigGroup& channel, base::WallTime now) {
  std::vector<json> certificates;
  const auto add = [&](const std::string& owner, const char* use, const std::string& pem) {
    const auto parsed = msp::Certificate::FromPem(pem);
    if (!parsed) return;
    const msp::Certificate& one = **parsed;
    certificates.push_back({{"expires", base::FormatRfc3339(one.not_after())},
                            {"daysLeft", std::chrono::floor<std::chrono::days>(one.not_after() - now).count()},
                            {"owner", owner},
                            {"use", use},
                            {"name", one.common_name()},
                            {"subject", one.subject_text()},
                            {"serial", one.serial()},
                            {"pem", PemOf(one)}});
  };
  const auto add_bundle = [&](const std::string& owner, const char* use, const std::string& pem) {
    for (const msp::CertificatePtr& one : msp::ReadBundle(pem)) add(owner, use, PemOf(*one));
  };
  for (const auto& [msp_id, definition] : ListMsps(channel)) {
    for (const std::string& pem : definition.root_certs()) add(msp_id, "root CA", pem);
    for (const std::string& pem : definition.intermediate_certs()) add(msp_id, "intermediate CA", pem);
    for (const std::string& pem : definition.admins()) add(msp_id, "administrator", pem);
    for (const std::string& pem : definition.tls_root_certs()) add_bundle(msp_id, "TLS root CA", pem);
    for (const std::string& pem : definition.tls_intermediate_certs()) add_bundle(msp_id, "TLS intermediate CA", pem);
  }
  for (const Consenter& consenter : ListConsenters(channel)) {
    add(AddressOf(consenter), "orderer's TLS", consenter.server_tls_cert());
    if (consenter.client_tls_cert() != consenter.server_tls_cert())
      add(AddressOf(consenter), "orderer's TLS client", consenter.client_tls_cert());
    add(AddressOf(consenter), "orderer's identity", consenter.identity());
  }
  std::ranges::sort(certificates, {}, [](const json& one) {
    return std::tuple(one.value("expires", ""), one.value("owner", ""), one.value("use", ""));
  });
  return certificates;
}

json DescribeChannel(const ordering::ChannelRules& rules, base::WallTime now) {
  const ConfigGroup& channel = rules.tree.channel_group();
  const ConfigGroup& ordering = ChildOf(channel, kOrdererGroup);
  json description = {
      {"channel", rules.config->channel_id()},
      {"sequence", rules.tree.sequence()},
      {"consensus", rules.config->consensus_type()},
      {"maintenance", rules.config->in_maintenance()},
      {"organizations", DescribeOrganizations(channel)},
      {"globalAddresses", rules.config->orderer_addresses()},
      {"orderers", json::array()},
      {"batch",
       {{"timeout", IsBft(channel) ? BftText(channel, BftOption::kBatchInterval)
                                   : ValueOf<::orderer::BatchTimeout>(ordering, "BatchTimeout").timeout()},
        {"transactions", rules.batch_size.max_message_count},
        {"maxBytes", rules.batch_size.absolute_max_bytes},
        {"preferredBytes", rules.batch_size.preferred_max_bytes}}},
      {"capabilities",
       {{"channel", CapabilitiesIn(channel)},
        {"orderer", CapabilitiesIn(ordering)},
        {"application", CapabilitiesIn(ChildOf(channel, kApplicationGroup))}}},
      {"policies", json::object()},
      {"acls", rules.config->acls()},
      {"certificates", DescribeCertificates(channel, now)}};
  AddPolicies(channel, "/Channel", description["policies"]);
  for (const Consenter& consenter : ListConsenters(channel)) {
    json& entry =
        description["orderers"].emplace_back(json{{"address", AddressOf(consenter)}, {"mspId", consenter.msp_id()}});
    if (IsBft(channel)) entry["id"] = consenter.id();
  }
  return description;
}

std::string ListText(const json& list) {
  return list.empty() ? "none" : fmt::format("{}", fmt::join(list.get<std::vector<std::string>>(), ", "));
}

void PrintChannel(const json& channel, std::ostream& out) {
  const auto print = [&](const TextTable& table) {
    if (table.size() > 1) PrintRows(table, out << '\n');
  };
  const json& batch = channel["batch"];
  const json& capabilities = channel["capabilities"];
  TextTable head = {
      {"channel", fmt::format("{}, configuration {}", channel.value("channel", ""), channel["sequence"].dump())},
      {"consensus", channel.value("consensus", "") + (channel["maintenance"] == true ? ", in maintenance" : "")},
      {"batches", fmt::format("timeout {}, {} transactions, {} bytes preferred, {} at most", batch.value("timeout", ""),
                              batch["transactions"].dump(), batch["preferredBytes"].dump(), batch["maxBytes"].dump())},
      {"capabilities", fmt::format("channel {}; orderer {}; application {}", ListText(capabilities["channel"]),
                                   ListText(capabilities["orderer"]), ListText(capabilities["application"]))}};
  if (!channel["globalAddresses"].empty()) head.push_back({"global addresses", ListText(channel["globalAddresses"])});
  PrintRows(head, out);
  for (const auto& [key, title, addresses] : {std::tuple("anchorPeers", "ORGANISATION", "ANCHOR PEERS"),
                                              std::tuple("endpoints", "ORDERER ORGANISATION", "ENDPOINTS")}) {
    TextTable table = {{title, "NODE OUS", "REVOKED", addresses}};
    for (const json& one : channel["organizations"]) {
      if (one.contains(key))
        table.push_back({one.value("mspId", ""), one["nodeOUs"] == true ? "yes" : "no",
                         std::to_string(one["revoked"].size()), ListText(one[key])});
    }
    print(table);
  }
  TextTable orderers = {{"ORDERER", "ORGANISATION"}};
  for (const json& one : channel["orderers"]) orderers.push_back({one.value("address", ""), one.value("mspId", "")});
  print(orderers);
  for (const auto& [key, name, value] :
       {std::tuple("policies", "POLICY", "RULE"), std::tuple("acls", "ACL", "POLICY")}) {
    TextTable table = {{name, value}};
    for (const auto& entry : channel[key].items()) table.push_back({entry.key(), entry.value().get<std::string>()});
    print(table);
  }
  TextTable certificates = {{"EXPIRES", "DAYS LEFT", "OWNER", "USE", "NAME"}};
  for (const json& one : channel["certificates"]) {
    const std::string expires = one.value("expires", "");
    certificates.push_back({expires.substr(0, expires.find('T')),
                            one["daysLeft"] < 0 ? "expired" : one["daysLeft"].dump(), one.value("owner", ""),
                            one.value("use", ""), one.value("name", "")});
  }
  print(certificates);
}

base::Result<void> RunConfig(const ConfigOptions& options, CommandContext& context) {
  const auto access = OpenChannel(options.access, /*writes=*/false, context.err);
  GRAPEVINE_ASSIGN(const auto& rules, access ? (*access)->Read() : std::unexpected(access.error()));
  const json description = DescribeChannel(*rules, (*access)->now());
  if (options.json) {
    fmt::print(context.out, "{}\n", PrintableJson(description));
  } else {
    PrintChannel(description, context.out);
  }
  return {};
}

}  // namespace

void AddConfigCommand(CLI::App& channel, CommandContext& context) {
  CLI::App& command =
      *channel.add_subcommand("config", "Show a channel's configuration, and when its certificates expire");
  const auto options = std::make_shared<ConfigOptions>();
  command.add_flag("--json", options->json, "Print JSON");
  AddAccessOptions(command, options->access);
  command.footer(
      "Examples:\n"
      "  grapevine channel config\n"
      "  grapevine channel config -c mychannel --orderer localhost:7050 --orderer-tls-root tlsca.pem --json");
  context.OnRun(command, [options, &context] { return RunConfig(*options, context); });
}

}  // namespace grapevine::tools::reconfig
