// Reads what peers tell each other about the arrival of blocks. Decoded messages survive encoding, and their times can
// be added.
#include <algorithm>
#include <tuple>

#include "node/arrivals/arrival_messages.h"
#include "target.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  const base::SteadyTime time(base::Duration::max() / 2);
  const node::BlockArrival arrival{
      time, "mychannel", 7, node::ArrivalWay::kStateTransfer, *wire::PkiId::From(std::string(32, 'p')), "orderer:7050"};
  return {Encode(node::ArrivalAnswer{time, 3, {arrival, {}}}).ToString(),
          Encode(node::ArrivalQuestion{base::Bytes("identity"), base::Bytes("signature"), 3}).ToString()};
}

bool Fuzz(std::string_view input) {
  const base::Bytes message = base::Bytes::Copy(input);
  if (const auto question = node::DecodeArrivalQuestion(message)) {
    const auto again = node::DecodeArrivalQuestion(Encode(*question)).value();
    Require(
        again.identity == question->identity && again.signature == question->signature && again.next == question->next,
        "a request survives encoding");
  }
  const auto answer = node::DecodeArrivalAnswer(message);
  if (!answer) return false;
  const auto again = node::DecodeArrivalAnswer(Encode(*answer)).value();
  const auto fields = [](const node::BlockArrival& a) {
    return std::tie(a.time, a.channel, a.number, a.way, a.peer, a.orderer);
  };
  Require(again.now == answer->now && again.next == answer->next &&
              std::ranges::equal(again.arrivals, answer->arrivals, {}, fields, fields),
          "an answer survives encoding");
  for (const node::BlockArrival& arrival : answer->arrivals) {
    const auto [first, last] = std::minmax(arrival.time, answer->now);
    Require(first >= base::SteadyTime() && last.time_since_epoch() <= base::Duration::max() / 2, "times can be added");
    Require(arrival.way <= node::ArrivalWay::kStateTransfer, "the way is a known one");
  }
  return true;
}

}  // namespace grapevine::fuzz
