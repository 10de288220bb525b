// What a running node knows of its network, for the page of the operations endpoint (docs/operate/monitoring.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "operations/log_output.h"
#include "runtime/real_peer.h"
#include "webui/record.h"

namespace grapevine::runtime {

struct NetworkWatchConfig {
  base::Duration interval = 1s;    // between two looks
  base::Duration patience = 3min;  // without a question: then it stops looking and forgets; a page in the background
                                   // asks once a minute
  std::size_t max_peers = 20'000;  // ever seen; with more the record begins anew
  std::size_t max_event_bytes = 1000;
  std::uint64_t max_new_blocks = 10'000;  // per look and peer; only the newest count
  std::size_t max_orderers = 200;         // ever seen; further ones are left out
  webui::RecordLimits limits{.max_changes = 50'000, .max_arrivals = 50'000, .max_events = 2000};
};

// Looks only while a client asks, and costs nothing else. One executor, the peer's; what it refers to must outlive it.
class NetworkWatch {
 public:
  NetworkWatch(base::Executor& executor, RealPeer& peer, const LogOutput& log, std::string version,
               NetworkWatchConfig config = {});
  ~NetworkWatch();
  NetworkWatch(const NetworkWatch&) = delete;
  NetworkWatch& operator=(const NetworkWatch&) = delete;

  // Returns the record in the format of webui::Record::ToJson.
  std::string Answer(std::string_view cursor);
  // Does the same, but the log's warnings come without their texts.
  std::string AnswerWithoutLog(std::string_view cursor);

 private:
  class Look;

  const webui::Record& Watch();

  base::Executor& executor_;
  RealPeer& peer_;
  const LogOutput& log_;
  const std::string version_;
  const NetworkWatchConfig config_;
  std::unique_ptr<Look> look_;  // null: nobody asks
  base::Handle end_;
};

}  // namespace grapevine::runtime
