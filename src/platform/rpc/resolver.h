// Names to addresses, asked of the system on workers.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/io_loop.h"
#include "base/workers.h"
#include "rpc/socket.h"

namespace grapevine::rpc {

// Asks once for all callers that want the same name, and remembers the answer for a moment. A question goes on when
// nobody waits for it any more: nothing can interrupt it, and a caller that tries again profits from the time that it
// has taken. So a name server helps also if it takes longer than one attempt may. Belongs to `loop`'s executor.
class Resolver {
 public:
  using Addresses = base::Result<std::vector<SocketAddress>>;
  using Found = std::move_only_function<void(Addresses)>;
  static constexpr base::Duration kRemembered = std::chrono::seconds(5);

  // `loop` and `workers` must outlive this object.
  Resolver(base::IoLoop& loop, base::Workers& workers) : loop_(loop), workers_(workers) {}
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  // `found` runs once, never within this call; errors as of rpc::Resolve. Destroying the handle withdraws it.
  base::Handle LookUp(const HostPort& name, Found found);

 private:
  using Key = std::pair<std::string, std::string>;  // host and port
  struct Question {
    std::vector<std::shared_ptr<Found>> waiting;  // null inside when withdrawn
    std::vector<SocketAddress> addresses;         // empty while it is asked
    base::Handle pending;                         // the job, then the time until it is forgotten
  };

  void Answer(const Key& key, const Addresses& addresses);

  base::IoLoop& loop_;
  base::Workers& workers_;
  std::map<Key, Question> questions_;
};

}  // namespace grapevine::rpc
