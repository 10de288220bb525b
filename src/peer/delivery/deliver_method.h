// What every Deliver method is made of, the ordering service's and those of peers: its name, what it sends of each
// channel, and its limits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/handle.h"
#include "base/result.h"
#include "base/settings.h"

namespace grapevine::delivery {

struct DeliverMethod {
  std::string path;  // "/orderer.AtomicBroadcast/Deliver"
  // Labels of its metrics.
  std::string data_type = "block";
  bool filtered = false;
};

// The client that signed a request.
struct DeliverReader {
  base::Bytes identity;  // serialised
  base::Bytes signature;
  base::Bytes message;
};

// What a Deliver method sends of one channel: a response for each block. One executor, the service's.
class DeliverSource {
 public:
  virtual ~DeliverSource() = default;
  // Blocks that may be delivered: first_block() to height() - 1; none if both are equal, as behind a snapshot.
  virtual std::uint64_t height() const = 0;
  virtual std::uint64_t first_block() const { return 0; }
  // The serialised DeliverResponse with block `number`, which is below the height. `headers_only`: without data, unless
  // it is a configuration block; a method that needs the data ignores it. Equal responses may share one buffer.
  virtual base::Handle ReadResponse(std::uint64_t number, bool headers_only,
                                    std::move_only_function<void(base::Result<base::Bytes>)> done) = 0;
  // Reads a response like ReadResponse, for methods whose responses depend on the reader that CheckAccess has admitted.
  virtual base::Handle ReadResponseFor(const DeliverReader& /*reader*/, std::uint64_t number, bool headers_only,
                                       std::move_only_function<void(base::Result<base::Bytes>)> done) {
    return ReadResponse(number, headers_only, std::move(done));
  }
  // Runs after each growth, as an event of its own, until the handle is destroyed.
  virtual base::Handle OnGrowth(std::function<void()> grown) = 0;
  // Whether the signer may read, and until when: the expiry of the identity. kDenied if not.
  virtual base::Handle CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                                   std::move_only_function<void(base::Result<base::WallTime>)> done) = 0;
  // The sequence of the configuration that CheckAccess uses. When it has changed, readers are checked again.
  virtual std::uint64_t config_sequence() const = 0;
  // Whether new blocks reach the source. While they do not, requests are refused and answered ones end, with
  // SERVICE_UNAVAILABLE, so that nobody waits here for blocks that others have; clients that ask for best effort stay.
  // OnGrowth's function runs when that changes, too.
  virtual bool is_supplied() const { return true; }
};

using FindSource = std::function<DeliverSource*(const std::string& channel)>;

struct DeliverServiceConfig {
  base::Duration time_window = base::kDefaultTimeWindow;  // how far a request's timestamp may be from now
  bool mutual_tls = true;                                 // the request's tls_cert_hash must be the client's
  // More are ended with gRPC's RESOURCE_EXHAUSTED: those of the client that has the most, so that one client cannot
  // keep the others out.
  std::size_t max_streams = base::ServiceLimits().deliver;
  std::size_t max_request_bytes = 1UL << 20;
  // A stream reads no further blocks while so much is queued on it. One read yields a block of any size, or at a peer a
  // run of small ones.
  std::size_t max_unsent = 8;
  std::size_t max_unsent_bytes = 16UL << 20;
  // The time that a client gets to read the end of its stream before it is cut off.
  base::Duration finish_timeout = std::chrono::seconds(30);
  // Queued on all streams of one client, and of all clients; what streams share counts once. Beyond that streams that
  // are behind wait for each other, and one whose client has taken nothing for `stall_timeout` is cut off.
  std::size_t max_client_unsent_bytes = 64UL << 20;
  std::size_t max_total_unsent_bytes = 256UL << 20;
  // The size of a response with private data is known only when it is made, so a peer makes only so many at a time.
  std::size_t max_private_encodings = 4;
  base::Duration stall_timeout = std::chrono::seconds(10);
  base::Duration room_retry = std::chrono::milliseconds(250);  // the pause of a stream that waits for room
};

}  // namespace grapevine::delivery
