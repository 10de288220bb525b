// The page of a development network (docs/develop/development.md#the-web-ui): its routes on a peer's operations
// endpoint.
//
//   /                   the page; the views are in the fragment of its address
//   /network            the page that other peers have at /
//   /ledger/VIEW.json   overview, calls, call, and the views of ledger_views.h, which take "channel" and "peer"
//   /transactions.json  the newest transactions of the peer's first channel
//
// Contents are refused to requests that name another host than the loopback address, or come from a page of another
// origin.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "operations/operations_handler.h"
#include "runtime/peer.h"

namespace grapevine::app {

struct BrowsedPeer {
  std::string name;
  runtime::Peer* peer = nullptr;
};

// The functions run on the executor that all peers share, and what they return is used within the same event.
struct LedgerPageSources {
  // Returns all peers of the network, so that the page has every channel. The first one serves the page.
  std::function<std::vector<BrowsedPeer>()> peers;
  std::vector<std::string> planned_channels{};  // are listed first, in this order
  // Differs from that of every earlier page at the same address, whose chains may have been other ones.
  std::string generation{};
  // These two return the JSON of CallLog::List and CallLog::Describe.
  std::function<std::string(std::string_view cursor)> list_calls;
  std::function<std::string(std::uint64_t number)> describe_call;
};

// Ledgers are read by the peers' workers, and only while a page asks.
void AddLedgerPage(LedgerPageSources page, runtime::OperationsSources& sources);

}  // namespace grapevine::app
