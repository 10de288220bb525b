// Compares the choice between crossing streams with a model of docs/protocol/connections.md#crossing-dials. The test
// plays the other peer, which opens, answers, uses and ends streams in a random order.
#include <algorithm>

#include "harness.h"
#include "support/seeds.h"

namespace grapevine::comm {
namespace {

// Says which streams a peer keeps, and what it sends on each.
struct CrossingModel {
  enum State { kDialling, kOutgoing, kIncoming, kClosed };
  struct Stream {
    State state;
    base::Duration opened;
    base::Duration heard;
    bool has_delivered = false;
    std::vector<std::string> texts{};
  };

  std::vector<Stream*> In(State state) {
    std::vector<Stream*> found;
    for (Stream& stream : streams) {
      if (stream.state == state) found.push_back(&stream);
    }
    return found;
  }
  Stream* Chosen() {
    if (const auto own = In(kOutgoing); !own.empty()) return own.front();
    Stream* newest = nullptr;
    Stream* settled = nullptr;
    for (Stream* stream : In(kIncoming)) {
      newest = stream;
      if (stream->has_delivered || now - stream->opened >= 1s) settled = stream;
    }
    return settled != nullptr ? settled : newest;
  }
  void Flush() {
    if (Stream* stream = Chosen()) {
      for (const std::string& text : std::exchange(queue, {})) stream->texts.push_back(text);
    } else if (!queue.empty() && In(kDialling).empty()) {  // R6
      streams.push_back({kDialling, now, now});
    }
  }
  void Accept() {
    for (Stream* dial : In(kDialling)) dial->state = kClosed;  // R3
    streams.push_back({kIncoming, now, now});                  // R1
    const auto incoming = In(kIncoming);
    if (incoming.size() > 3) std::ranges::min(incoming, {}, &Stream::heard)->state = kClosed;
  }
  void Receive(Stream& stream) {
    ++received;
    stream.heard = now;
    stream.has_delivered = true;
    for (Stream* own : In(kOutgoing)) {
      if (own == &stream) redials = 0;
      if (own != &stream && has_greater_id && now - own->opened >= 10s) own->state = kClosed;  // R5
    }
  }
  void End(Stream& stream) {
    const bool is_own = std::exchange(stream.state, kClosed) == kOutgoing;  // R4
    const bool is_short = is_own && !stream.has_delivered && now - stream.opened < 2s;
    if (is_own && !is_short) redials = 0;
    if (Chosen() != nullptr) return;
    if (is_short && ++redials <= 3) return streams.push_back({kDialling, now, now});  // R7
    if (is_short) ++presumed_dead;
    redials = 0;
  }

  bool has_greater_id = false;
  base::Duration now{};
  std::vector<Stream> streams{};
  std::vector<std::string> queue{};
  int redials = 0;
  std::size_t received = 0;
  std::size_t presumed_dead = 0;
};

// Applies each event to a real peer and to the model.
class ModelledCrossing {
 public:
  explicit ModelledCrossing(std::uint64_t seed)
      : world_(seed),
        authority_(seed),
        random_(seed),
        node_(world_.AddHost("a" + std::to_string(seed)), authority_, kOrg1, {}) {
    node_.ReceiveAll();
    other_.Serve(false);
  }

  void Step() {
    const std::uint64_t event = random_.Below(10);
    const auto dials = model_.In(CrossingModel::kDialling);
    int ticks = 1;
    if (!dials.empty() && (event >= 5 || model_.now - dials[0]->opened > 1s)) {
      *dials[0] = {CrossingModel::kOutgoing, model_.now, model_.now};
      base::Stream& stream = *Played(*dials[0]).stream;
      stream.Send(other_.Conn(stream));
    } else if (event < 3) {
      model_.queue.push_back(std::to_string(model_.now / kTick));
      node_.comm->Send(Text(model_.queue.back()), {other_.remote()});
    } else if (event == 3) {
      model_.Accept();
      played_.push_back(other_.Open(node_.host));
    } else if (event == 9) {
      ticks += static_cast<int>(random_.Below(40));
    } else {
      UseOrEndStream(event >= 7);
    }
    model_.Flush();
    Advance(ticks);
  }

  void Compare() {
    ASSERT_EQ(played_.size(), model_.streams.size()) << "dials";
    for (const CrossingModel::Stream& stream : model_.streams) {
      const PlayedStream& played = Played(stream);
      ASSERT_EQ(played.stream == nullptr || played.ended, stream.state == CrossingModel::kClosed);
      ASSERT_EQ(std::max<std::size_t>(played.messages.size(), 1) - 1, stream.texts.size());
      ASSERT_TRUE(stream.state == CrossingModel::kClosed || played.Texts() == stream.texts);
      ASSERT_TRUE(stream.state != CrossingModel::kDialling || played.messages.empty()) << "R2";
    }
    ASSERT_EQ(node_.received.size(), model_.received);
    ASSERT_EQ(node_.presumed_dead.size(), model_.presumed_dead);
  }

 private:
  // A tick is longer than the pause before a redial, and no multiple of it is near a time limit of the rules.
  static constexpr base::Duration kTick = 300ms;

  PlayedStream& Played(const CrossingModel::Stream& stream) { return *played_[&stream - model_.streams.data()]; }

  void UseOrEndStream(bool ends) {
    auto open = model_.In(CrossingModel::kIncoming);
    for (auto* own : model_.In(CrossingModel::kOutgoing)) open.push_back(own);
    if (open.empty()) return;
    CrossingModel::Stream& chosen = *open[random_.Below(open.size())];
    auto& stream = Played(chosen).stream;
    // A peer that has just ended a new stream tends to do so again, which uses up the redials.
    if (!ends && (model_.redials == 0 || random_.Below(8) == 0)) {
      stream->Send(Text("").encoded());
      return model_.Receive(chosen);
    }
    if (random_.Below(2) == 0) {
      stream.reset();
    } else {
      chosen.state == CrossingModel::kIncoming ? stream->HalfClose() : stream->Finish({});
    }
    model_.End(chosen);
  }

  void Advance(int ticks) {
    world_.scheduler().RunFor(kTick / 2);
    for (const auto& played : played_) {
      if (played->half_closed && played->stream != nullptr && !played->ended) played->stream->Finish({});
    }
    model_.now += ticks * kTick;
    world_.scheduler().RunFor(start_ + model_.now - world_.scheduler().Now());
    for (auto& dial : std::exchange(other_.accepted, {})) played_.push_back(std::move(dial));
  }

  simulation::World world_;
  simulation::Authority authority_;
  base::Random random_;
  Node node_;
  PlayedPeer other_{world_, world_.AddHost("b" + node_.host.name()), authority_, kOrg1};
  const base::SteadyTime start_ = world_.scheduler().Now();
  CrossingModel model_{.has_greater_id = other_.pki_id() < node_.pki_id()};
  std::vector<std::unique_ptr<PlayedStream>> played_;  // These are in the order of the model's streams.
};

TEST(CrossingModelTest, RandomEventsLeaveTheStreamsThatTheRulesChoose) {
  for (const std::uint64_t seed : testing::Seeds(30)) {
    ModelledCrossing crossing(seed);
    for (int step = 0; step < 300; ++step) {
      crossing.Step();
      ASSERT_NO_FATAL_FAILURE(crossing.Compare()) << "seed " << seed << ", step " << step;
    }
  }
}

}  // namespace
}  // namespace grapevine::comm
