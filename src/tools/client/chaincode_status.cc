#include "client/chaincode_status.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "client/policy_text.h"
#include "client/printable.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

std::string OrganizationsWith(const json& terms, bool has_approved) {
  std::vector<std::string> organizations;
  const json approvals = terms.value("approvals", json::object());
  for (const auto& [organization, approval] : approvals.items()) {
    if (approval == has_approved) organizations.push_back(organization);
  }
  return fmt::format("{}", fmt::join(organizations, ", "));
}

// Returns the next step of the lifecycle, or nothing if none is known to be missing.
std::string FindMissingStep(const json& chaincode, const std::string& channel, const std::string& own,
                            bool is_administrator) {
  const json committed = chaincode.value("committed", json::object());
  const json approved = chaincode.value("approved", json::object());
  const auto command = [&](const char* step, const json& terms) {
    return fmt::format("`peer lifecycle chaincode {} -C {} -n {} -v {} --sequence {} ...`", step, channel,
                       chaincode.value("name", ""), terms.value("version", "1.0"), terms.value("sequence", 1));
  };
  if (approved.value("sequence", 0) > committed.value("sequence", 0)) {
    const std::string others = OrganizationsWith(approved, false);
    return fmt::format("sequence {} is not committed: {}{}", approved.value("sequence", 0),
                       others.empty() ? "" : others + " may have to approve it, too; then ",
                       command("commit", approved));
  }
  if (committed.empty()) {
    return fmt::format(
        "the channel does not define it: {}{}, then commit it; `grapevine chaincode deploy` does all that",
        is_administrator && !chaincode.value("installed", false) ? "install its package, " : "",
        "approve it with " + command("approveformyorg", committed));
  }
  const std::string deploy = fmt::format("`grapevine chaincode deploy {}=SOURCE -c {} --sequence {}`",
                                         chaincode.value("name", ""), channel, committed.value("sequence", 1));
  if (!committed["approvals"].value(own, false)) {
    return fmt::format("{} has not approved the committed definition: its administrator runs {}", own, deploy);
  }
  if (chaincode.contains("failure")) return chaincode["failure"];
  if (!is_administrator || chaincode.value("running", false)) return {};
  if (approved.value("packageId", "").empty()) {
    return "the approval names no package: approve again with " + deploy;
  }
  if (chaincode.value("installed", false)) return {};
  return fmt::format("the package {} is not installed here: `peer lifecycle chaincode install FILE`",
                     approved.value("packageId", ""));
}

// `installed` is null unless the user is an administrator.
Result<json> DescribeOneChaincode(LifecycleClient& lifecycle, const std::string& name,
                                  const std::vector<std::string>* installed) {
  json chaincode = {{"name", name}};
  GRAPEVINE_ASSIGN(const auto& committed, lifecycle.FindCommitted(name));
  if (committed) {
    chaincode["committed"] = DescribeTerms(committed->terms);
    chaincode["committed"]["approvals"] = committed->approvals;
  }
  if (installed == nullptr) return chaincode;
  GRAPEVINE_ASSIGN(const auto& approved, lifecycle.FindApproved(name));
  if (!approved) {
    chaincode["installed"] =
        std::ranges::any_of(*installed, [&](const std::string& id) { return id.starts_with(name); });
    return chaincode;
  }
  chaincode["approved"] = DescribeTerms(approved->terms);
  chaincode["approved"]["packageId"] = approved->package_id;
  chaincode["installed"] = std::ranges::count(*installed, approved->package_id) > 0;
  if (!committed || approved->terms.sequence() > committed->terms.sequence()) {
    GRAPEVINE_ASSIGN(const auto& readiness, lifecycle.CheckReadiness(approved->terms));
    chaincode["approved"]["approvals"] = readiness.approvals;
  }
  return chaincode;
}

void PrintStatusRow(std::ostream& out, const char* name, const std::string& text) {
  if (!text.empty()) fmt::print(out, "  {:<12} {}\n", name, Printable(text));
}

std::string SummarizeTerms(const json& terms) {
  const auto collections = terms.value("collections", std::vector<std::string>());
  return fmt::format("version {}, sequence {}{}, policy {}{}{}", terms.value("version", ""), terms.value("sequence", 0),
                     terms.value("initRequired", false) ? ", Init required" : "", terms.value("policy", ""),
                     collections.empty() ? "" : ", collections ", fmt::join(collections, ", "));
}

void PrintOtherDefinitions(const json& chaincode, std::ostream& out) {
  const auto named = [](const std::string& package_id) { return package_id.empty() ? "no package" : package_id; };
  for (const json& pending : chaincode.value("pending", json::array())) {
    PrintStatusRow(out, "pending", SummarizeTerms(pending));
    for (const auto& approval : pending["packages"].items())
      PrintStatusRow(out, "", fmt::format("approved by {} with {}", approval.key(), named(approval.value())));
    PrintStatusRow(out, "", "to agree, deploy with --adopt " + pending.value("digest", ""));
  }
  if (chaincode.contains("unread"))
    PrintStatusRow(out, "note", "further approvals may be pending: " + chaincode.value("unread", ""));
  for (const json& earlier : chaincode.value("earlier", json::array())) {
    PrintStatusRow(out, "earlier", SummarizeTerms(earlier));
    const std::string package_id = earlier.value("packageId", "");
    PrintStatusRow(out, "",
                   package_id.empty()
                       ? "approved with no package"
                       : fmt::format("to go back, deploy {}={} --version {}", chaincode.value("name", ""), package_id,
                                     earlier.value("version", "")));
  }
}

}  // namespace

json DescribeTerms(const ChaincodeTerms& terms) {
  protos::CollectionConfigPackage collections;
  collections.ParseFromString(terms.collections());
  json described = {{"sequence", terms.sequence()},
                    {"version", terms.version()},
                    {"policy", ApplicationPolicyText(terms.validation_parameter())},
                    {"initRequired", terms.init_required()},
                    {"collections", json::array()}};
  for (const auto& collection : collections.config()) {
    const protos::StaticCollectionConfig& config = collection.static_collection_config();
    described["collections"].push_back(config.name());
    described["collectionDetails"].push_back({{"name", config.name()},
                                              {"policy", PolicyText(config.member_orgs_policy().signature_policy())},
                                              {"blockToLive", config.block_to_live()},
                                              {"memberOnlyRead", config.member_only_read()},
                                              {"memberOnlyWrite", config.member_only_write()}});
  }
  return described;
}

Result<json> DescribeChaincodeStatus(PeerClient& peer, const std::string& channel, const std::string& name,
                                     const json& executed) {
  LifecycleClient lifecycle(peer, channel);
  GRAPEVINE_ASSIGN(const auto& names, name.empty() ? lifecycle.Defined() : std::vector<std::string>{name});
  const auto installed = lifecycle.Installed();
  json status = {{"channel", channel}, {"chaincodes", json::array()}};
  if (installed) status["installed"] = *installed;
  for (const std::string& each : names) {
    GRAPEVINE_ASSIGN(auto&& chaincode, DescribeOneChaincode(lifecycle, each, installed ? &*installed : nullptr));
    for (const json& entry : executed) {
      if (entry.value("name", "") != each) continue;
      chaincode["running"] = entry.value("running", false);
      if (entry.contains("failure")) chaincode["failure"] = entry["failure"];
    }
    const std::string missing = FindMissingStep(chaincode, channel, peer.profile().msp_id, installed.has_value());
    chaincode.erase("failure");
    if (!missing.empty()) chaincode["missing"] = missing;
    status["chaincodes"].push_back(std::move(chaincode));
  }
  return status;
}

void PrintChaincodeStatus(const json& status, std::ostream& out) {
  const auto row = [&](const char* name, const std::string& text) { PrintStatusRow(out, name, text); };
  auto unused = status.value("installed", std::vector<std::string>());
  for (const json& chaincode : status["chaincodes"]) {
    const json build = chaincode.value("build", json::object());
    fmt::print(out, "{}: {}{}\n", Printable(chaincode.value("name", "")),
               chaincode.value("running", false) ? "runs"
               : chaincode.contains("missing")   ? "does not run"
                                                 : "is defined",
               build.contains("message") ? "; its saved code is BROKEN" : "");
    if (chaincode.contains("committed")) {
      const json& terms = chaincode["committed"];
      row("committed", fmt::format("version {}, sequence {}", terms.value("version", ""), terms.value("sequence", 0)));
      row("approved by", OrganizationsWith(terms, true));
      row("policy", terms.value("policy", ""));
      row("collections", fmt::format("{}", fmt::join(terms["collections"].get<std::vector<std::string>>(), ", ")));
    }
    const std::string package = chaincode.value("approved", json::object()).value("packageId", "");
    std::erase(unused, package);
    row("package", package);
    row("missing", chaincode.value("missing", ""));
    PrintOtherDefinitions(chaincode, out);
    row("build", build.value("state", ""));
    if (build.contains("message")) fmt::print(out, "{}\n", PrintableLines(build.value("message", "")));
  }
  if (status["chaincodes"].empty()) fmt::print(out, "Channel {} defines no chaincode.\n", status.value("channel", ""));
  if (!status.contains("installed"))
    fmt::print(out, "Only an administrator of the peer sees packages and approvals.\n");
  if (!unused.empty()) fmt::print(out, "Other packages (`grapevine chaincode status NAME` tells of an approval):\n");
  for (const std::string& package : unused) fmt::print(out, "  {}\n", Printable(package));
}

}  // namespace grapevine::tools
