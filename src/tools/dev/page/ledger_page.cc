#include "dev/page/ledger_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "base/access_table.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "client/printable.h"
#include "dev/calls/shown_text.h"
#include "dev/page/ledger_views.h"
#include "dev/page/page_call.h"
#include "dev/page/parameter_names.h"
#include "node/channel.h"
#include "os/read_file.h"
#include "services/nested_fields.h"
#include "validation/validation_code.h"
#include "webui/page.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::HttpRequest;
using base::Result;
using nlohmann::json;

namespace {

// Returns null unless the peer validates the channel's blocks.
node::Channel* FindBrowsedChannel(const BrowsedPeer& one, const std::string& channel) {
  node::Channel* const joined = one.peer->FindChannel(channel);
  return joined != nullptr && joined->committer() != nullptr ? joined : nullptr;
}

// Returns the planned channels, and those that peers have joined since.
std::vector<std::string> BrowsedChannels(const LedgerPageSources& page) {
  std::vector<std::string> names;
  for (const DevChannel& channel : page.world.plan.channels) names.push_back(channel.name);
  for (const BrowsedPeer& one : page.peers()) {
    for (const std::string& name : one.peer->Channels()) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  return names;
}

// Returns the peer that is named, or else the first one in the channel.
Result<BrowsedPeer> ChooseBrowsedPeer(const LedgerPageSources& page, const HttpRequest& request) {
  const std::string channel = EntryOrEmpty(request.arguments, "channel");
  const std::string name = EntryOrEmpty(request.arguments, "peer");
  if (channel.empty()) return Fail(ErrorCode::kInvalid, "name the channel with 'channel'");
  for (const BrowsedPeer& one : page.peers()) {
    if ((name.empty() || one.name == name) && FindBrowsedChannel(one, channel) != nullptr) return one;
  }
  return Fail(ErrorCode::kNotFound, "no peer{} is in channel '{}'", name.empty() ? "" : " named " + Printable(name),
              Printable(channel));
}

// The stamp changes whenever a view of the chosen channel may have changed. Private data arrives after its block.
json DescribeOverview(const LedgerPageSources& page, const HttpRequest& request) {
  const std::vector<BrowsedPeer> peers = page.peers();
  const std::string chosen = EntryOrEmpty(request.arguments, "channel");
  json overview = {{"generation", page.generation}, {"channels", json::array()}, {"peers", json::array()}};
  std::uint64_t stamp = 0;
  for (const std::string& channel : BrowsedChannels(page)) {
    const auto is_member = [&](const BrowsedPeer& one) { return FindBrowsedChannel(one, channel) != nullptr; };
    if (std::ranges::none_of(peers, is_member)) continue;
    overview["channels"].push_back(channel);
    if (chosen.empty() ? overview["channels"].size() > 1 : channel != chosen) continue;
    for (const BrowsedPeer& one : peers | std::views::filter(is_member)) {
      node::Channel& joined = *FindBrowsedChannel(one, channel);
      overview["peers"].push_back({{"name", one.name}, {"height", joined.committer()->height()}});
      stamp += joined.committer()->height();
      if (joined.private_data() == nullptr) continue;
      for (const auto& [name, use] : joined.private_data()->collections())
        stamp += use.held + use.purged + use.expired * 2;
    }
  }
  overview["stamp"] = stamp;
  if (const auto held = page.held()) overview["held"] = *held;
  return overview;
}

base::Handle AnswerView(const LedgerPageSources& page, const LedgerView& view, const HttpRequest& request,
                        RespondToPage respond) {
  const auto peer = ChooseBrowsedPeer(page, request);
  const auto question = ParseLedgerQuestion(request.arguments);
  if (!peer || !question) return RefusePage(respond, peer ? question.error() : peer.error());
  node::Channel& joined = *FindBrowsedChannel(*peer, question->channel);
  const committer::Committer& committer = *joined.committer();
  std::optional<privatestore::CommittedReader> private_sets;
  if (joined.private_data() != nullptr) private_sets = joined.private_data()->reader();
  std::vector<std::string> organizations;
  if (committer.config() != nullptr) {
    for (const auto& [msp_id, unused] : committer.config()->application_organizations())
      organizations.push_back(msp_id);
  }
  return committer.Read(
      [private_sets, organizations, question = *question,
       answer = view.answer](const committer::ValidatedBlocks& blocks) {
        return PageAnswer(
            answer({.blocks = blocks, .private_sets = private_sets, .organizations = organizations}, question));
      },
      std::move(respond));
}

// The answer has no rows if the peer keeps no indexes for the chaincode.
Result<json> DescribePackageIndexes(const LedgerPageSources& page, const HttpRequest& request) {
  GRAPEVINE_ASSIGN(const auto& peer, ChooseBrowsedPeer(page, request));
  const node::ChannelChaincodes* const chaincodes =
      peer.peer->FindChaincodes(EntryOrEmpty(request.arguments, "channel"));
  const auto indexes =
      chaincodes == nullptr ? nullptr : chaincodes->FindIndexes(EntryOrEmpty(request.arguments, "chaincode"));
  if (indexes == nullptr) return json::object();
  json rows = json::array();
  for (const auto& [collection, list] : *indexes) {
    for (const query::Index& index : list)
      rows.push_back({{"name", index.name}, {"fields", index.columns}, {"collection", collection}});
  }
  return json{{"rows", rows}};
}

// Answers {"next": the cursor for "since", "behind": false, "transactions": absent if "since" is that cursor}, or null.
base::Handle AnswerNewest(const LedgerPageSources& page, const HttpRequest& request, RespondToPage respond) {
  const committer::Committer* committer = nullptr;
  for (const std::string& channel : BrowsedChannels(page)) {
    node::Channel* const joined = FindBrowsedChannel(page.peers().front(), channel);
    if (committer == nullptr && joined != nullptr) committer = joined->committer();
  }
  if (committer == nullptr || !page.access.Check(request)) {
    respond(PageResponse("null"));
    return {};
  }
  const std::string next = fmt::format("{}-{}", page.generation, committer->height());
  return committer->Read(
      [next, is_known = next == EntryOrEmpty(request.arguments, "since")](const committer::ValidatedBlocks& blocks) {
        json answer = {{"next", next}, {"behind", false}};
        if (!is_known) answer["transactions"] = ViewNewestTransactions({.blocks = blocks}).value_or(json::array());
        return PageResponse(CompactJson(answer));
      },
      std::move(respond));
}

// ---- The routes that act as a user. Keys stay in this process.

// The folders also have the users that `dev user add` has made.
std::vector<std::string> UsersWithFolders(const DevLayout& layout, const DevOrganization& organization) {
  const std::string suffix = "@" + organization.domain();
  std::vector<std::string> users = {organization.default_user()};
  const auto paths = runtime::ListFolder(layout.Organization(organization) + "/users");
  for (const std::string& path : paths.value_or(std::vector<std::string>())) {
    const std::string name = path.substr(path.rfind('/') + 1);
    if (name.ends_with(suffix) && name != users.front() + suffix) users.push_back(name.substr(0, name.rfind(suffix)));
  }
  return users;
}

json DescribePageUsers(const DevWorld& world, const std::string& channel) {
  const auto planned = std::ranges::find(world.plan.channels, channel, &DevChannel::name);
  json answer = {{"users", json::array()}};
  for (const DevOrganization& organization : world.plan.organizations) {
    if (planned != world.plan.channels.end() && std::ranges::count(planned->members, organization.msp_id) == 0)
      continue;
    for (const std::string& user : UsersWithFolders(world.layout, organization)) {
      answer["users"].push_back({{"name", user}, {"mspId", organization.msp_id}, {"domain", organization.domain()}});
    }
  }
  for (const DevNode& peer : world.plan.peers) answer["peers"][peer.name] = peer.msp_id;
  return answer;
}

// A user calls the own organisation's peer, or `fallback` in a channel that the plan does not have.
Result<ClientProfile> ProfileOfCaller(const DevWorld& world, const PageCall& call, const DevNode& fallback) {
  GRAPEVINE_ASSIGN(const auto& organization, FindDevOrganization(world.plan, call.msp_id));
  if (std::ranges::count(UsersWithFolders(world.layout, *organization), call.user) == 0) {
    return Fail(ErrorCode::kNotFound, "{} has no user '{}'", organization->msp_id, Printable(call.user));
  }
  const auto planned = std::ranges::find(world.plan.channels, call.request.channel, &DevChannel::name);
  const DevNode& peer =
      planned == world.plan.channels.end() ? fallback : world.plan.PeerFor(organization->msp_id, *planned);
  return DevProfile(world.layout, world.plan, peer, *organization, call.user);
}

Result<json> ViewMetadata(const std::map<std::string, std::string>& folders, const LedgerQuestion& question,
                          PeerClient& peer) {
  GRAPEVINE_ASSIGN(const auto& text, peer.Propose({.channel = question.channel,
                                                   .chaincode = question.chaincode,
                                                   .arguments = {"org.hyperledger.fabric:GetMetadata"},
                                                   .transient = {{kUnloggedCallKey, ""}}}));
  return json{{"text", NameParameters(text, EntryOrEmpty(folders, question.chaincode.c_str()))}};
}

Result<json> DescribeCallInput(const CallLog& calls, const std::string& number) {
  const auto proposal = calls.FindProposal(base::ParseNumber<std::uint64_t>(number).value_or(UINT64_MAX));
  if (proposal == nullptr) return Fail(ErrorCode::kNotFound, "the input of call {} is not kept", Printable(number));
  json input = {{"arguments", json::array()}, {"transient", json::object()}, {"init", proposal->input.is_init()}};
  for (const std::string& argument : proposal->input.args())
    input["arguments"].push_back(base::EncodePaddedBase64(argument));
  // The path leads through SignedProposal and Proposal.
  protos::ChaincodeProposalPayload payload;
  payload.ParseFromString(services::Follow(proposal->bytes, {{1}, {2}}).value_or(""));
  for (const auto& entry : payload.transientmap())
    input["transient"][entry.first] = base::EncodePaddedBase64(entry.second);
  return input;
}

// While blocks are held, waiting for the commit would take up one of the few connections that a browser makes.
Result<json> SendPageCall(const PageCall& call, bool is_held, PeerClient& peer) {
  const auto shown = [max_bytes = LedgerViewBounds().whole_value_bytes](const std::string& result) {
    return result.size() <= max_bytes && IsText(result) ? result : ShownValue(result, max_bytes);
  };
  if (!call.submits) {
    GRAPEVINE_ASSIGN(const auto& result, peer.Evaluate(call.request));
    return json{{"result", shown(result)}};
  }
  if (is_held) {
    GRAPEVINE_ASSIGN(const auto& submitted, peer.SubmitWithoutWaiting(call.request));
    return json{{"result", shown(submitted.result)}, {"id", submitted.id}};
  }
  GRAPEVINE_ASSIGN(const auto& committed, peer.Submit(call.request));
  return json{{"result", shown(committed.result)},
              {"id", committed.id},
              {"block", committed.block},
              {"codeName", validation::CodeName(static_cast<std::uint8_t>(committed.code))}};
}

void AddUserRoutes(const std::shared_ptr<const LedgerPageSources>& page, PageRoutes& routes) {
  const DevWorld& world = page->world;
  const auto add = [&](const char* name, auto answer) {
    routes.AddJob(name, [&world, page, answer](const auto& request, const auto& question) -> Result<PeerJob> {
      GRAPEVINE_ASSIGN(const auto& peer, ChooseBrowsedPeer(*page, request));
      const DevNode& node = world.plan.peers[world.plan.PeerIndex(peer.name)];
      return PeerJob{DevProfile(world.layout, world.plan, node, world.plan.organization(node.msp_id), kDevAdmin),
                     std::bind_front(answer, question)};
    });
  };
  for (const PeerView& view : kPeerViews) add(view.name, view.answer);
  std::map<std::string, std::string> folders;
  for (const DevDefinition& chaincode : world.plan.chaincodes) folders[chaincode.name] = chaincode.source;
  add("metadata", std::bind_front(ViewMetadata, std::move(folders)));
  routes.AddImmediate("users", [&world](const HttpRequest& request) {
    return PageAnswer(DescribePageUsers(world, EntryOrEmpty(request.arguments, "channel")));
  });
  routes.AddImmediate("input", [page](const HttpRequest& request) {
    return PageAnswer(DescribeCallInput(page->calls, EntryOrEmpty(request.arguments, "number")));
  });
  const auto send = [&world, page](const HttpRequest& request, const LedgerQuestion& question) -> Result<PeerJob> {
    const auto peer = ChooseBrowsedPeer(*page, request);
    GRAPEVINE_ASSIGN(auto&& call, peer ? ParsePageCall(request.body) : std::unexpected(peer.error()));
    call.request.channel = question.channel;
    GRAPEVINE_ASSIGN(const auto& profile,
                     ProfileOfCaller(world, call, world.plan.peers[world.plan.PeerIndex(peer->name)]));
    return PeerJob{profile, std::bind_front(SendPageCall, std::move(call), page->held().has_value())};
  };
  routes.AddJob("send", send, "POST");
}

void GuardLogSpec(const DevWorld& world, const PageAccess& access, runtime::OperationsSources& sources) {
  const auto handler = std::make_shared<runtime::OperationsHandler>(world.waiter.loop(), sources);
  sources.routes["PUT /logspec"] = [&world, access, handler](HttpRequest request, RespondToPage respond) {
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

// A route that the access table lacks is not served. It answers with the reason, so that its first use shows the slip.
void RefuseUnlistedRoutes(std::map<std::string, PageRoute>& routes) {
  for (auto& [name, route] : routes) {
    const std::string path = name.substr(name.find('/'));  // The name may begin with a method.
    if (base::FindAccessRule(base::Listener::kDevPage, path) != nullptr ||
        base::FindAccessRule(base::Listener::kOperations, path) != nullptr)
      continue;
    route = [path](const HttpRequest&, RespondToPage respond) {
      return RefusePage(respond, {ErrorCode::kInternal, path + " is not served: add its rule to base/access_table.h"});
    };
  }
}

}  // namespace

void AddLedgerPage(LedgerPageSources page_sources, runtime::OperationsOptions& options,
                   runtime::OperationsSources& sources) {
  options.has_guarded_routes = true;
  options.limits.max_body_bytes = base::FindAccessRule(base::Listener::kDevPage, "/ledger/")->max_request_bytes;
  options.limits.connection_time = PeerClient::kCallTimeout;
  const auto page = std::make_shared<const LedgerPageSources>(std::move(page_sources));
  PageRoutes routes(page->world.waiter.loop(), sources.routes, page->access);
  GuardLogSpec(page->world, page->access, sources);
  routes.AddHtml("/network", webui::Page(), webui::PagePolicy());
  // The operations endpoint serves this route on loopback, as on any peer.
  if (page->access.is_exposed) {
    routes.AddImmediate("/network.json", [network = sources.network](const HttpRequest& request) {
      return PageResponse(network ? network(EntryOrEmpty(request.arguments, "since")) : "null");
    });
  }
  sources.routes["/transactions.json"] = [page](const HttpRequest& request, RespondToPage respond) {
    return AnswerNewest(*page, request, std::move(respond));
  };
  for (const LedgerView& view : kLedgerViews) {
    routes.Add(view.name, [page, &view](const HttpRequest& request, RespondToPage respond) {
      return AnswerView(*page, view, request, std::move(respond));
    });
  }
  routes.AddImmediate("overview",
                      [page](const HttpRequest& request) { return PageAnswer(DescribeOverview(*page, request)); });
  routes.AddImmediate(
      "indexes", [page](const HttpRequest& request) { return PageAnswer(DescribePackageIndexes(*page, request)); });
  routes.AddImmediate("calls", [page](const HttpRequest& request) {
    return PageResponse(page->calls.List(EntryOrEmpty(request.arguments, "since")));
  });
  routes.AddImmediate("call", [page](const HttpRequest& request) {
    const auto number = base::ParseNumber<std::uint64_t>(EntryOrEmpty(request.arguments, "number"));
    return PageResponse(number ? page->calls.Describe(*number) : "null");
  });
  AddUserRoutes(page, routes);
  RefuseUnlistedRoutes(sources.routes);
}

}  // namespace grapevine::tools
