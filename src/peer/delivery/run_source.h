// A source of a Deliver method that reads several blocks at a time. Internal to the libraries.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "delivery/deliver_method.h"

namespace grapevine::delivery {

// The blocks that a stream wants next.
struct WantedRun {
  std::uint64_t first = 0;
  std::uint64_t last = 0;  // It is below the height.
  bool headers_only = false;
  bool is_only_reader = false;  // No other stream reads from the same source.
};

// Streams call only ReadResponses of such a source. One executor, the service's.
class RunSource : public DeliverSource {
 public:
  using Responses = std::vector<base::Bytes>;
  using ResponsesDone = std::move_only_function<void(base::Result<Responses>)>;

  // Reads what ReadResponseFor would for the first block, and for as many following ones as are ready and fit into a
  // run. A run that streams share may go beyond the last block. An error is that of the first block.
  virtual base::Handle ReadResponses(const DeliverReader& reader, const WantedRun& wanted, ResponsesDone done) = 0;

  base::Handle ReadResponse(std::uint64_t number, bool headers_only,
                            std::move_only_function<void(base::Result<base::Bytes>)> done) final {
    return ReadResponses({}, {.first = number, .last = number, .headers_only = headers_only},
                         [done = std::move(done)](const base::Result<Responses>& responses) mutable {
                           if (!responses) return done(std::unexpected(responses.error()));
                           done(responses->front());
                         });
  }
};

}  // namespace grapevine::delivery
