#include "services/events/block_events.h"

#include <algorithm>
#include <array>
#include <list>
#include <optional>
#include <utility>

#include "delivery/run_source.h"
#include "endorsement/access.h"
#include "services/events/private_responses.h"

namespace grapevine::services {

namespace {

// This many bytes of responses are cached, for clients that ask for a block shortly after the first one did.
constexpr std::size_t kMaxKeptBytes = 32UL << 20;

struct EventMethod {
  const char* path;
  const char* resource;  // its name in the channel's ACLs
  const char* data_type;
  bool filtered;
};
constexpr std::array kMethods = {
    EventMethod{"/protos.Deliver/Deliver", "event/Block", "block", false},
    EventMethod{"/protos.Deliver/DeliverFiltered", "event/FilteredBlock", "filtered_block", true},
};
constexpr EventMethod kPrivateMethod{"/protos.Deliver/DeliverWithPrivateData", "event/Block", "block_and_pvtdata",
                                     false};

// Provides the blocks of one channel in the form that one of the methods sends.
class EventSource : public delivery::RunSource {
 public:
  EventSource(const base::Environment& environment, BlockResponses& responses, follower::ChannelView& channel,
              const EventMethod& method)
      : environment_(environment), responses_(responses), channel_(channel), method_(method) {}

  std::uint64_t height() const override { return channel_.height(); }
  std::uint64_t first_block() const override { return channel_.first_block(); }
  base::Handle ReadResponses(const delivery::DeliverReader& /*reader*/, const delivery::WantedRun& wanted,
                             ResponsesDone done) override {
    const ResponseForm unfiltered = wanted.headers_only ? ResponseForm::kHeader : ResponseForm::kBlock;
    return responses_.ReadRun(channel_, wanted, method_.filtered ? ResponseForm::kFilteredBlock : unfiltered,
                              UnlessDisputed(wanted.first, std::move(done)));
  }
  base::Handle OnGrowth(std::function<void()> grown) override { return channel_.OnGrowth(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                           Done<base::WallTime> done) override {
    return environment_.workers.Run(
        base::WorkKind::kVerify,
        [config = channel_.config(), resource = method_.resource,
         request =
             msp::SignedData{
                 .data = std::move(message), .identity = std::move(identity), .signature = std::move(signature)}] {
          return endorsement::CheckAccess(*config, resource, request);
        },
        std::move(done));
  }
  std::uint64_t config_sequence() const override { return channel_.config()->sequence(); }

 protected:
  // Wraps `done` so that the run ends before a block whose validation results other peers dispute, and fails if that is
  // the first. The check runs when the responses are ready, because they may come from a cache or after a wait.
  ResponsesDone UnlessDisputed(std::uint64_t first, ResponsesDone done) const {
    return [this, first, done = std::move(done)](base::Result<Responses> run) mutable {
      if (const auto undisputed = channel_.CheckUndisputed(first); !undisputed) {
        return done(std::unexpected(undisputed.error()));
      }
      if (run) run->resize(std::min<std::uint64_t>(run->size(), channel_.first_disputed() - first));
      done(std::move(run));
    };
  }

 private:
  const base::Environment& environment_;
  BlockResponses& responses_;
  follower::ChannelView& channel_;
  const EventMethod& method_;
};

// An event source with private data. Each client gets its own responses, because its rights decide their content.
class PrivateEventSource final : public EventSource {
 public:
  PrivateEventSource(const base::Environment& environment, BlockResponses& responses, follower::ChannelView& channel,
                     PrivateBlocks& private_blocks)
      : EventSource(environment, responses, channel, kPrivateMethod),
        private_responses_(environment, channel, private_blocks) {}

  base::Handle ReadResponses(const delivery::DeliverReader& reader, const delivery::WantedRun& wanted,
                             ResponsesDone done) override {
    return private_responses_.Read(wanted.first, wanted.last,
                                   {.data = reader.message, .identity = reader.identity, .signature = reader.signature},
                                   UnlessDisputed(wanted.first, std::move(done)));
  }

 private:
  PrivateResponses private_responses_;
};

delivery::DeliverMethod ToDeliverMethod(const EventMethod& method) {
  return {.path = method.path, .data_type = method.data_type, .filtered = method.filtered};
}

}  // namespace

struct BlockEvents::Served {
  follower::ChannelView& channel;
  std::list<EventSource> sources{};
  std::optional<PrivateEventSource> private_source{};
};

BlockEvents::BlockEvents(const base::Environment& environment, base::Server& server,
                         delivery::DeliverServiceConfig config)
    : environment_(environment), responses_(environment, kMaxKeptBytes), streams_(environment, server, config) {
  for (const EventMethod& method : kMethods) streams_.Serve(ToDeliverMethod(method));
  streams_.Serve(ToDeliverMethod(kPrivateMethod));
}

BlockEvents::~BlockEvents() = default;

void BlockEvents::AddChannel(const std::string& name, follower::ChannelView& channel, PrivateBlocks* private_blocks) {
  Served& served = *channels_.emplace(name, std::make_unique<Served>(channel)).first->second;
  for (const EventMethod& method : kMethods) {
    streams_.AddChannel(method.path, name, served.sources.emplace_back(environment_, responses_, channel, method));
  }
  if (private_blocks == nullptr) return;
  streams_.AddChannel(kPrivateMethod.path, name,
                      served.private_source.emplace(environment_, responses_, channel, *private_blocks));
}

void BlockEvents::RemoveChannel(const std::string& name) {
  const auto found = channels_.find(name);
  if (found == channels_.end()) return;
  streams_.RemoveChannel(name);
  responses_.Forget(found->second->channel);
  channels_.erase(found);
}

}  // namespace grapevine::services
