// Sends the metrics to a statsd server again and again: metrics.provider statsd.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/io_loop.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/result.h"
#include "base/workers.h"
#include "config/configuration.h"
#include "operations/log_output.h"
#include "operations/process_metrics.h"
#include "operations/statsd_text.h"
#include "rpc/socket.h"

namespace grapevine::runtime {

// One executor, the loop's, which it never blocks. Each time it looks up the server's name and makes a connection of
// its own, so a server may go, come back and move. What could not be sent until the next time is lost, as with Fabric's
// peers. The log has the first failure, and the first success after it.
class StatsdSender {
 public:
  // All must outlive it; `resolvers` may be left behind with a name that nobody answers for.
  struct Parts {
    base::IoLoop& loop;
    base::Workers& resolvers;
    base::Metrics& metrics;
    LogOutput& log;
  };

  // Begins after the first interval.
  StatsdSender(Parts parts, config::StatsdConfig config);
  StatsdSender(const StatsdSender&) = delete;
  StatsdSender& operator=(const StatsdSender&) = delete;

 private:
  bool is_stream() const { return config_.network == "tcp"; }
  void WaitForNext();
  void Begin();
  void Connect(const std::vector<rpc::SocketAddress>& addresses);
  void Write();
  // Returns as much as may be sent at once; a datagram holds whole lines.
  std::string_view NextPart() const;
  // Returns the outcome of what was still being sent when the interval ended.
  base::Result<void> Outcome() const;
  void End(const base::Result<void>& sent);

  const Parts parts_;
  const config::StatsdConfig config_;
  base::Logger log_;
  ProcessMetrics process_;
  StatsdText text_;
  std::string lines_;
  std::size_t sent_ = 0;  // bytes of these
  rpc::SocketAddress address_;
  rpc::Socket socket_;
  std::unique_ptr<base::IoWatch> watch_;  // while something is to be written
  base::Handle resolving_;
  base::Handle timer_;
  bool sending_ = false;
  bool failing_ = false;  // since the last success
};

}  // namespace grapevine::runtime
