// The censorship monitor: whether the orderer that gives blocks keeps any back that others have
// (docs/protocol/ordering-service.md#bft).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "delivery/header_receiver.h"

namespace grapevine::delivery {

// A block that the source has not given, although others have it.
struct Suspicion {
  std::uint64_t number = 0;
  base::SteadyTime since;  // the arrival of a header that shows it, or the beginning of the watch
};

class HeaderWatchUser {
 public:
  virtual ~HeaderWatchUser() = default;
  // The number after the last block that has come from the source, whatever others have supplied; nothing while the
  // source cannot be blamed, because its stream is not read.
  virtual std::optional<std::uint64_t> ExpectedFromSource() const = 0;
  // Whether the source is sending, however slowly. It is then compared with other orderers, and not accused.
  virtual bool IsSourceSending() const { return false; }
  // The source has not delivered block `number` within the timeout, although its signed header exists. The watch
  // pauses.
  virtual void OnCensorship(std::uint64_t number) = 0;
};

// Receives headers from all orderers but the source. One executor.
class HeaderWatch {
 public:
  struct Options {
    DeliverLimits limits;
    ByzantinePauses pauses;
    base::Duration timeout{};
  };

  // All but the values are borrowed and must outlive it.
  HeaderWatch(const OrdererStreamContext& context, const ledger::BlockSink& blocks,
              std::vector<OrdererAddress> addresses, Options options, HeaderWatchUser& user);

  // Starts watching `source`, an index into the addresses. Suspicions against the previous source are forgotten.
  void Watch(std::size_t source);
  // Nobody is watched; the headers go on.
  void Rest();

  // What is held against the source at the moment; nothing as long as its block may just be slower than the header.
  std::optional<Suspicion> suspicion() const;
  // Returns the orderers that have shown a header of this block or of a later one.
  std::vector<base::Endpoint> WitnessesOf(std::uint64_t number) const;

 private:
  void Tick();
  void Suspect(std::uint64_t expected);

  const OrdererStreamContext& context_;
  const ledger::BlockSink& blocks_;
  std::vector<OrdererAddress> addresses_;
  Options options_;
  HeaderWatchUser& user_;
  std::map<std::size_t, std::unique_ptr<HeaderReceiver>> receivers_;  // by index of the address
  base::SteadyTime watched_since_;
  std::optional<Suspicion> suspicion_;
  base::Handle tick_;
};

}  // namespace grapevine::delivery
