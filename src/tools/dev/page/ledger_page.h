// The page of a development network (docs/develop/web-ui.md): its routes on a peer's operations endpoint.
//
//   /                   the page; the views are in the fragment of its address
//   /network            the page that other peers have at /
//   /ledger/VIEW.json   overview, calls, call, and the views of ledger_views.h, which take "channel" and "peer"
//   /ledger/send.json   evaluates or submits the call in a POST; users, metadata and input fill in its form
//   /transactions.json  the newest transactions of the peer's first channel
//
// PageAccess says who may ask.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "dev/calls/call_log.h"
#include "dev/dev_world.h"
#include "dev/page/page_routes.h"
#include "operations/operations_server.h"
#include "runtime/real_peer.h"

namespace grapevine::tools {

struct BrowsedPeer {
  std::string name;
  runtime::RealPeer* peer = nullptr;
};

// The functions run on the executor that all peers share, and what they return is used within the same event.
struct LedgerPageSources {
  const DevWorld& world;  // It must outlive the endpoint, as must `calls`.
  const CallLog& calls;
  // Returns all peers of the network, so that the page has every channel. The first one serves the page.
  std::function<std::vector<BrowsedPeer>()> peers;
  // Returns the number of transactions that wait for a block, or nothing unless blocks are held.
  std::function<std::optional<std::size_t>()> held;
  // Differs from that of every earlier page at the same address, whose chains may have been other ones.
  std::string generation{};
  PageAccess access{};
};

// Ledgers are read by the peers' workers, and only while a page asks.
void AddLedgerPage(LedgerPageSources page, runtime::OperationsOptions& options, runtime::OperationsSources& sources);

}  // namespace grapevine::tools
