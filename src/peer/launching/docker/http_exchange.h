// One request of HTTP/1.1 and its response, on a connection of their own. Internal to the library.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/io_loop.h"
#include "base/result.h"
#include "rpc/link.h"

namespace grapevine::runtime {

struct HttpExchange {
  std::string head;  // the request line and the headers, with the empty line behind them
  base::Bytes body;
  // The exchange fails with kTimeout if nothing is sent or received for this long. Zero: it may last for ever.
  base::Duration patience{};
  // Gets the body of the response piece by piece, with its status. An error ends the exchange.
  std::move_only_function<base::Result<void>(unsigned status, base::ByteView piece)> received;
  // Gets the status of a complete response. It runs once, as an event of its own.
  std::move_only_function<void(base::Result<unsigned>)> ended;
};

// Runs the exchange on `link`, which has not been started. Destroying the handle closes the connection, also from
// within `ended`. One executor, the loop's.
base::Handle StartExchange(base::IoLoop& loop, std::unique_ptr<rpc::Link> link, HttpExchange exchange);

}  // namespace grapevine::runtime
