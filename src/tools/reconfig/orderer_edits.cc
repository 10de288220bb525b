#include "reconfig/orderer_edits.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "msp/config_values.h"
#include "msp/msp.h"
#include "reconfig/consensus.h"
#include "runtime/server_certificate.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// A list of the ordering service's endpoints: an organisation's, or the channel's.
struct EndpointList {
  ConfigGroup* group;
  const char* key;

  std::vector<std::string> Read() const { return AddressesIn(*group, key); }
};

std::vector<EndpointList> ListEndpointLists(ConfigGroup& channel) {
  std::vector<EndpointList> lists = {{&channel, kGlobalAddressesValue}};
  for (auto& entry : *(*channel.mutable_groups())[kOrdererGroup].mutable_groups())
    lists.push_back({&entry.second, kEndpointsValue});
  return lists;
}

std::string HostIn(const std::string& address) { return ParseAddress(address).value_or(HostAndPort()).host; }

// Returns the endpoint that belongs to the consenter, or an empty text if the channel lists none for its host.
Result<std::string> FindEndpoint(ConfigGroup& channel, const OrdererEdit& edit) {
  std::set<std::string> listed;
  for (const EndpointList& list : ListEndpointLists(channel)) {
    for (std::string& endpoint : list.Read()) listed.insert(std::move(endpoint));
  }
  const std::string& named = edit.endpoint.empty() ? edit.address : edit.endpoint;
  if (listed.contains(named)) return named;
  if (!edit.endpoint.empty())
    return Fail(ErrorCode::kInvalid, "the channel has no endpoint {}, but {}", named, fmt::join(listed, ", "));
  const std::string host = HostIn(edit.address);
  const std::vector<Consenter> consenters = ListConsenters(channel);
  std::erase_if(listed, [&](const std::string& endpoint) {
    return HostIn(endpoint) != host || std::ranges::count(consenters, endpoint, AddressOf) > 0;
  });
  if (listed.empty()) return "";
  if (listed.size() == 1 && std::ranges::count(consenters, host, &Consenter::host) == 1) return *listed.begin();
  return Fail(ErrorCode::kInvalid, "which endpoint belongs to {}? Name one with --endpoint: {}", edit.address,
              fmt::join(listed, ", "));
}

// Peers ignore the channel's addresses as soon as one organisation has endpoints, so only lists in use get the new one.
void AddEndpoint(ConfigGroup& channel, const std::string& msp_id, const std::string& endpoint) {
  const std::vector<EndpointList> lists = ListEndpointLists(channel);
  const bool has_global = !lists.front().Read().empty();
  const bool has_own =
      std::any_of(lists.begin() + 1, lists.end(), [](const auto& list) { return !list.Read().empty(); });
  for (const EndpointList& list : lists) {
    const bool takes_it =
        list.group == &channel ? has_global : (has_own || !has_global) && msp::MspIdOfGroup(*list.group) == msp_id;
    std::vector<std::string> endpoints = list.Read();
    if (takes_it && std::ranges::count(endpoints, endpoint) == 0) endpoints.push_back(endpoint);
    PutAddresses(*list.group, list.key, endpoints);
  }
}

// Sets `pem` to the first certificate of the text, unless the text is empty.
Result<void> TakeCertificate(const std::string& text, const char* option, std::string& pem) {
  if (text.empty()) return {};
  const auto certificates = ReadCertificates(text);
  if (!certificates) return base::Wrap(certificates.error(), "{}", option);
  const msp::Certificate& leaf = *certificates->front();
  if (leaf.is_ca()) return Fail(ErrorCode::kInvalid, "{}: '{}' is a CA, not an orderer", option, leaf.subject_text());
  const auto present = msp::Certificate::FromPem(pem);
  if (!present || (*present)->der() != leaf.der()) pem = PemOf(leaf);
  return {};
}

// An orderer signs with the form of its certificate that has a low S, and finds itself among the consenters by it.
Result<void> TakeIdentity(const ConfigGroup& channel, const std::string& text, Consenter& consenter) {
  std::string pem;
  GRAPEVINE_TRY(TakeCertificate(text, "--identity", pem));
  const auto present = msp::Certificate::FromPem(consenter.identity());
  for (const auto& entry : ChildOf(channel, kOrdererGroup).groups()) {
    const auto owner = msp::Msp::Create(MspOf(entry.second), msp::MspVersion::kV3_0);
    const auto identity = owner ? (*owner)->Deserialize(pem) : std::unexpected(owner.error());
    if (!identity || !(*identity)->validation()) continue;
    consenter.set_msp_id((*owner)->id());
    const msp::Certificate& sanitized = *(*identity)->certificate();
    if (!present || (*present)->tbs() != sanitized.tbs()) consenter.set_identity(PemOf(sanitized));
    return {};
  }
  return Fail(ErrorCode::kInvalid,
              "--identity: the certificate is no valid member of an orderer organisation; add its organisation or its "
              "CA first");
}

// Gives the consenter the address and the edit's certificates, and checks that they fit.
Result<void> FillConsenter(const ConfigGroup& channel, const OrdererEdit& edit, const std::string& address,
                           Consenter& consenter) {
  GRAPEVINE_ASSIGN(const auto& parts, ParseAddress(address));
  consenter.set_host(parts.host);
  consenter.set_port(parts.port);
  const bool has_one = consenter.client_tls_cert() == consenter.server_tls_cert() && edit.client_certificate.empty();
  auto taken = TakeCertificate(edit.server_certificate, "--tls-cert", *consenter.mutable_server_tls_cert());
  if (taken)
    taken = TakeCertificate(has_one ? edit.server_certificate : edit.client_certificate, "--cluster-client-cert",
                            *consenter.mutable_client_tls_cert());
  if (taken && !edit.identity.empty()) {
    taken = IsBft(channel) ? TakeIdentity(channel, edit.identity, consenter)
                           : Fail(ErrorCode::kInvalid,
                                  "--identity: only a channel with BFT lists the certificates that sign blocks");
  }
  if (!taken) return taken;
  const auto server = msp::Certificate::FromPem(consenter.server_tls_cert());
  if (!server) return Fail(ErrorCode::kInvalid, "name the orderer's TLS certificate with --tls-cert");
  if (const std::string problem = runtime::FindNameProblem(**server, address); !problem.empty()) {
    return Fail(ErrorCode::kInvalid, "the TLS certificate '{}' cannot serve {}: it {}; name another with --tls-cert",
                (*server)->subject_text(), address, problem);
  }
  const std::string owner = FindTlsOwner(channel, consenter.server_tls_cert());
  if (owner.empty()) {
    return Fail(ErrorCode::kInvalid,
                "no TLS CA of an orderer organisation has issued '{}'; add its organisation or its CA first",
                (*server)->subject_text());
  }
  if (!IsBft(channel)) consenter.set_msp_id(owner);
  return {};
}

Result<std::vector<Consenter>> ConsentersToEdit(const ConfigGroup& channel, const OrdererEdit& edit) {
  for (const std::string* address : {&edit.address, &edit.endpoint, &edit.new_address, &edit.new_endpoint}) {
    if (const auto parts = ParseAddress(*address); !parts && !address->empty()) return std::unexpected(parts.error());
  }
  std::vector<Consenter> consenters = ListConsenters(channel);
  if (consenters.empty()) return Fail(ErrorCode::kInvalid, "only the orderers of etcdraft and BFT can be changed");
  return consenters;
}

std::string DescribeAbsence(const std::vector<Consenter>& consenters, const std::string& address) {
  std::vector<std::string> addresses;
  for (const Consenter& consenter : consenters) addresses.push_back(AddressOf(consenter));
  return fmt::format("the channel has no consenter {}, but {}", address, fmt::join(addresses, ", "));
}

Result<void> MoveEndpoint(Draft& draft, const OrdererEdit& edit, const Consenter& moved) {
  GRAPEVINE_ASSIGN(const auto& old, FindEndpoint(draft.channel, edit));
  if (old.empty()) {
    if (!edit.new_endpoint.empty()) AddEndpoint(draft.channel, moved.msp_id(), edit.new_endpoint);
    if (edit.new_endpoint.empty())
      draft.notes.emplace_back("no endpoint has its host, so all stay; --endpoint names one");
    return {};
  }
  const std::uint32_t port = old == edit.address ? moved.port() : ParseAddress(old).value_or(HostAndPort()).port;
  const std::string endpoint = edit.new_endpoint.empty() ? JoinAddress(moved.host(), port) : edit.new_endpoint;
  for (const EndpointList& list : ListEndpointLists(draft.channel)) {
    std::vector<std::string> endpoints = list.Read();
    std::ranges::replace(endpoints, old, endpoint);
    PutAddresses(*list.group, list.key, endpoints);
  }
  return {};
}

}  // namespace

Result<void> AddOrderer(Draft& draft, const OrdererEdit& edit) {
  GRAPEVINE_ASSIGN(auto&& consenters, ConsentersToEdit(draft.channel, edit));
  if (IsBft(draft.channel) && edit.identity.empty())
    return Fail(ErrorCode::kInvalid,
                "BFT also needs the certificate in the orderer's signcerts: name it with --identity");
  const auto present = std::ranges::find(consenters, edit.address, AddressOf);
  const bool is_new = present == consenters.end();
  Consenter added = is_new ? Consenter() : *present;
  GRAPEVINE_TRY(FillConsenter(draft.channel, edit, edit.address, added));
  if (!is_new && testnet::Encode(added) != testnet::Encode(*present))
    return Fail(ErrorCode::kInvalid, "{} is a consenter with other certificates; `orderer renew` replaces them",
                edit.address);
  if (is_new) {
    if (added.client_tls_cert().empty()) added.set_client_tls_cert(added.server_tls_cert());
    added.set_id(std::ranges::max(consenters, {}, &Consenter::id).id() + 1);
    consenters.push_back(added);
    PutConsenters(draft.channel, consenters);
    draft.notes.emplace_back(
        "afterwards, join the orderer with the newest configuration block: `osnadmin channel join`");
  }
  if (edit.omits_endpoint) return {};
  if (is_new)
    draft.notes.emplace_back(
        "clients that dial its endpoint fail until it has joined; --no-endpoint leaves that for a repeat");
  AddEndpoint(draft.channel, added.msp_id(), edit.endpoint.empty() ? edit.address : edit.endpoint);
  return {};
}

Result<void> RemoveOrderer(Draft& draft, const OrdererEdit& edit) {
  GRAPEVINE_ASSIGN(auto&& consenters, ConsentersToEdit(draft.channel, edit));
  const auto removed = std::ranges::find(consenters, edit.address, AddressOf);
  if (removed == consenters.end()) {
    const std::string host = base::ToLower(HostIn(edit.address)) + ".";
    const auto is_near = [&](const Consenter& one) { return (base::ToLower(one.host()) + ".").starts_with(host); };
    if (std::ranges::any_of(consenters, is_near))
      return Fail(ErrorCode::kInvalid, "{}", DescribeAbsence(consenters, edit.address));
    draft.notes.push_back(DescribeAbsence(consenters, edit.address));
    draft.lacks_target = true;
    return {};
  }
  if (consenters.size() == 1) return Fail(ErrorCode::kInvalid, "{} is the channel's only consenter", edit.address);
  GRAPEVINE_ASSIGN(const auto& endpoint, FindEndpoint(draft.channel, edit));
  if (endpoint.empty()) draft.notes.emplace_back("no endpoint has its host, so all stay; --endpoint names one");
  for (const EndpointList& list : ListEndpointLists(draft.channel)) {
    std::vector<std::string> endpoints = list.Read();
    if (std::erase(endpoints, endpoint) > 0 && endpoints.empty() && CapabilitiesIn(draft.channel).contains("V3_0")) {
      draft.notes.push_back(fmt::format(
          "the endpoint stays, because V3_0 needs one for each organisation; `remove-org {} --ordering` removes it",
          msp::MspIdOfGroup(*list.group)));
      continue;
    }
    PutAddresses(*list.group, list.key, endpoints);
  }
  consenters.erase(removed);
  PutConsenters(draft.channel, consenters);
  return {};
}

Result<void> AlterOrderer(Draft& draft, const OrdererEdit& edit) {
  GRAPEVINE_ASSIGN(auto&& consenters, ConsentersToEdit(draft.channel, edit));
  if (edit.new_address.empty() && (edit.server_certificate + edit.client_certificate + edit.identity).empty()) {
    return Fail(ErrorCode::kInvalid, "name a new certificate with --tls-cert, --cluster-client-cert or --identity");
  }
  const std::string& target = edit.new_address.empty() ? edit.address : edit.new_address;
  const auto at_source = std::ranges::find(consenters, edit.address, AddressOf);
  const auto at_target = std::ranges::find(consenters, target, AddressOf);
  const bool has_source = at_source != consenters.end();
  if (has_source && at_target != consenters.end() && at_target != at_source)
    return Fail(ErrorCode::kInvalid, "{} is another consenter", target);
  if (!has_source && at_target == consenters.end())
    return Fail(ErrorCode::kInvalid, "{}", DescribeAbsence(consenters, edit.address));
  // A move that is repeated finds the consenter at its new address.
  Consenter& altered = has_source ? *at_source : *at_target;
  GRAPEVINE_TRY(FillConsenter(draft.channel, edit, target, altered));
  if (has_source && !edit.new_address.empty()) {
    GRAPEVINE_TRY(MoveEndpoint(draft, edit, altered));
  }
  PutConsenters(draft.channel, consenters);
  return {};
}

Result<void> MoveGlobalAddresses(Draft& draft) {
  const std::vector<std::string> global = AddressesIn(draft.channel, kGlobalAddressesValue);
  const std::vector<Consenter> consenters = ListConsenters(draft.channel);
  auto& organizations = *(*draft.channel.mutable_groups())[kOrdererGroup].mutable_groups();
  for (auto& entry : organizations) {
    if (!AddressesIn(entry.second, kEndpointsValue).empty()) continue;
    const std::string msp_id = msp::MspIdOfGroup(entry.second);
    std::vector<std::string> own = global;
    std::erase_if(own, [&](const std::string& address) {
      auto match = std::ranges::find(consenters, address, AddressOf);
      if (match == consenters.end()) match = std::ranges::find(consenters, HostIn(address), &Consenter::host);
      return organizations.size() > 1 && (match == consenters.end() || match->msp_id() != msp_id);
    });
    if (own.empty()) {
      return Fail(
          ErrorCode::kInvalid,
          "V3_0 needs an endpoint of {0}, and no global address has the host of one of its consenters; name one with "
          "`orderer move ADDRESS ADDRESS --new-endpoint HOST:PORT`, or use `remove-org {0} --ordering`",
          msp_id);
    }
    PutAddresses(entry.second, kEndpointsValue, own);
  }
  if (!global.empty()) draft.channel.mutable_values()->erase(kGlobalAddressesValue);
  return {};
}

}  // namespace grapevine::tools::reconfig
