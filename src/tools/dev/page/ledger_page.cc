#include "dev/page/ledger_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <memory>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "dev/page/browser_parts.h"
#include "dev/page/ledger_views.h"
#include "node/channel_peer.h"
#include "view/assembled_page.h"
#include "view/page.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::HttpRequest;
using base::HttpResponse;
using base::Result;
using nlohmann::json;

namespace {

using RespondToPage = runtime::OperationsSources::Respond;

struct LedgerView {
  const char* name;
  Result<json> (*answer)(const BrowsedLedger&, const LedgerQuestion&);
};
constexpr std::array<LedgerView, 7> kLedgerViews = {{{"blocks", ViewBlocks},
                                                     {"transactions", ViewTransactions},
                                                     {"transaction", ViewTransaction},
                                                     {"chaincodes", ViewChaincodes},
                                                     {"keys", ViewKeys},
                                                     {"key", ViewKey},
                                                     {"search", ViewSearch}}};

std::string EntryOrEmpty(const std::map<std::string, std::string>& entries, const char* name) {
  const auto entry = entries.find(name);
  return entry == entries.end() ? std::string() : entry->second;
}

// A foreign page can make its own name lead to 127.0.0.1, but the browser still sends that name as Host. It sends
// Origin when a script asks across origins, and Sec-Fetch-Site also when an element does.
bool IsFromOwnPage(const HttpRequest& request) {
  const std::string host = EntryOrEmpty(request.headers, "host");
  const std::string name = base::ToLower(host.substr(0, host.rfind(':')));
  const std::string site = EntryOrEmpty(request.headers, "sec-fetch-site");
  return (name == "127.0.0.1" || name == "localhost" || name == "[::1]") &&
         (!request.headers.contains("origin") || request.headers.at("origin") == "http://" + host) &&
         (site.empty() || site == "same-origin" || site == "none");
}

HttpResponse PageResponse(std::string body, const char* type = "application/json", unsigned status = 200) {
  return {.status = status,
          .headers = {{"Content-Type", type},
                      {"Cache-Control", "no-store"},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Cross-Origin-Resource-Policy", "same-origin"}},
          .body = std::move(body)};
}

HttpResponse PageError(const base::Error& error) {
  const unsigned status = error.code == ErrorCode::kInvalid    ? 400
                          : error.code == ErrorCode::kDenied   ? 403
                          : error.code == ErrorCode::kNotFound ? 404
                                                               : 503;
  return PageResponse(CompactJson({{"error", error.message}}), "application/json", status);
}

runtime::OperationsSources::Route HtmlRoute(const std::string& html, const std::string& policy) {
  return [&html, &policy](const HttpRequest&, RespondToPage respond) {
    HttpResponse response = PageResponse(html, "text/html; charset=utf-8");
    response.headers.emplace_back("Content-Security-Policy", policy + "; frame-ancestors 'none'");
    respond(std::move(response));
    return base::Handle();
  };
}

// Returns null unless the peer validates the channel's blocks.
node::ChannelPeer* FindBrowsedChannel(const BrowsedPeer& one, const std::string& channel) {
  node::ChannelPeer* const joined = one.peer->node() == nullptr ? nullptr : one.peer->node()->FindChannel(channel);
  return joined != nullptr && joined->follower() != nullptr ? joined : nullptr;
}

// Returns the planned channels, and those that peers have joined since.
std::vector<std::string> BrowsedChannels(const LedgerPageSources& page) {
  std::vector<std::string> names = page.planned_channels;
  for (const BrowsedPeer& one : page.peers()) {
    for (const std::string& name : one.peer->Channels()) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  return names;
}

// Returns the peer that is named, or else the first one in the channel.
Result<node::ChannelPeer*> ChooseBrowsedChannel(const LedgerPageSources& page, const HttpRequest& request) {
  const std::string channel = EntryOrEmpty(request.arguments, "channel");
  const std::string name = EntryOrEmpty(request.arguments, "peer");
  if (channel.empty()) return Fail(ErrorCode::kInvalid, "name the channel with 'channel'");
  for (const BrowsedPeer& one : page.peers()) {
    node::ChannelPeer* const joined = name.empty() || one.name == name ? FindBrowsedChannel(one, channel) : nullptr;
    if (joined != nullptr) return joined;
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
      node::ChannelPeer& joined = *FindBrowsedChannel(one, channel);
      overview["peers"].push_back({{"name", one.name}, {"height", joined.follower()->height()}});
      stamp += joined.follower()->height();
      if (joined.private_data() == nullptr) continue;
      for (const auto& [name, use] : joined.private_data()->collections())
        stamp += use.held + use.purged + use.expired * 2;
    }
  }
  overview["stamp"] = stamp;
  return overview;
}

base::Handle AnswerView(const LedgerPageSources& page, const LedgerView& view, const HttpRequest& request,
                        RespondToPage respond) {
  const auto joined = ChooseBrowsedChannel(page, request);
  const auto question = ParseLedgerQuestion(request.arguments);
  if (!joined || !question) {
    respond(PageError(joined ? question.error() : joined.error()));
    return {};
  }
  const follower::Follower& follower = *(*joined)->follower();
  BrowsedLedger ledger{.blocks = follower.blocks()};
  if ((*joined)->private_data() != nullptr) ledger.private_sets = (*joined)->private_data()->reader();
  if (follower.config() != nullptr) {
    for (const auto& [msp_id, unused] : follower.config()->application_organizations())
      ledger.organizations.push_back(msp_id);
  }
  return follower.Read(
      [ledger = std::move(ledger), question = *question, answer = view.answer](const follower::JudgedBlocks&) {
        const auto answered = answer(ledger, question);
        return answered ? PageResponse(CompactJson(*answered)) : PageError(answered.error());
      },
      std::move(respond));
}

// Answers {"next": the cursor for "since", "behind": false, "transactions": absent if "since" is that cursor}, or null.
base::Handle AnswerNewest(const LedgerPageSources& page, const HttpRequest& request, RespondToPage respond) {
  const follower::Follower* follower = nullptr;
  for (const std::string& channel : BrowsedChannels(page)) {
    node::ChannelPeer* const joined = FindBrowsedChannel(page.peers().front(), channel);
    if (follower == nullptr && joined != nullptr) follower = joined->follower();
  }
  if (follower == nullptr || !IsFromOwnPage(request)) {
    respond(PageResponse("null"));
    return {};
  }
  const std::string next = fmt::format("{}-{}", page.generation, follower->height());
  return follower->Read(
      [next, is_known = next == EntryOrEmpty(request.arguments, "since")](const follower::JudgedBlocks& blocks) {
        json answer = {{"next", next}, {"behind", false}};
        if (!is_known) answer["transactions"] = ViewNewestTransactions({.blocks = blocks}).value_or(json::array());
        return PageResponse(CompactJson(answer));
      },
      std::move(respond));
}

}  // namespace

void AddLedgerPage(LedgerPageSources page_sources, runtime::OperationsSources& sources) {
  static const std::string policy = view::PolicyOf(kBrowserParts);
  static const std::string html = view::Assemble(kBrowserParts);
  const auto page = std::make_shared<const LedgerPageSources>(std::move(page_sources));
  sources.routes["/"] = HtmlRoute(html, policy);
  sources.routes["/network"] = HtmlRoute(view::Page(), view::PagePolicy());
  sources.routes["/transactions.json"] = [page](const HttpRequest& request, RespondToPage respond) {
    return AnswerNewest(*page, request, std::move(respond));
  };
  const auto add = [&](const char* name, runtime::OperationsSources::Route route) {
    sources.routes[fmt::format("/ledger/{}.json", name)] = [route = std::move(route)](const HttpRequest& request,
                                                                                      RespondToPage respond) {
      if (IsFromOwnPage(request)) return route(request, std::move(respond));
      respond(PageError({ErrorCode::kDenied, "the ledger is shown only to the page at 127.0.0.1 or localhost"}));
      return base::Handle();
    };
  };
  const auto add_immediate = [&](const char* name, std::function<std::string(const HttpRequest&)> answer) {
    add(name, [answer = std::move(answer)](const HttpRequest& request, RespondToPage respond) {
      respond(PageResponse(answer(request)));
      return base::Handle();
    });
  };
  for (const LedgerView& view : kLedgerViews) {
    add(view.name, [page, &view](const HttpRequest& request, RespondToPage respond) {
      return AnswerView(*page, view, request, std::move(respond));
    });
  }
  add_immediate("overview",
                [page](const HttpRequest& request) { return CompactJson(DescribeOverview(*page, request)); });
  add_immediate("calls", [page](const HttpRequest& request) {
    return page->list_calls(EntryOrEmpty(request.arguments, "since"));
  });
  add_immediate("call", [page](const HttpRequest& request) {
    const auto number = base::ParseNumber<std::uint64_t>(EntryOrEmpty(request.arguments, "number"));
    return number ? page->describe_call(*number) : "null";
  });
}

}  // namespace grapevine::app
