#include "services/events/block_events.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/access_table.h"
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
constexpr EventMethod kBlockMethod{ServedTo(base::Audience::kChannelPolicy, methods::kDeliver), "event/Block", "block",
                                   false};
constexpr EventMethod kFilteredMethod{ServedTo(base::Audience::kChannelPolicy, methods::kDeliverFiltered),
                                      "event/FilteredBlock", "filtered_block", true};
constexpr EventMethod kPrivateMethod{ServedTo(base::Audience::kChannelPolicy, methods::kDeliverWithPrivateData),
                                     "event/Block", "block_and_pvtdata", false};

// Provides the blocks of one channel in the form that one of the methods sends.
class EventSource : public delivery::RunSource {
 public:
  EventSource(const base::Environment& environment, BlockResponses& responses, std::string name,
              committer::ChannelView& channel, const EventMethod& method)
      : environment_(environment), responses_(responses), name_(std::move(name)), channel_(channel), method_(method) {}

  std::uint64_t height() const override { return channel_.height(); }
  std::uint64_t first_block() const override { return channel_.first_block(); }
  base::Handle ReadResponses(const delivery::DeliverReader& /*reader*/, const delivery::WantedRun& wanted,
                             ResponsesDone done) override {
    const ResponseForm unfiltered = wanted.headers_only ? ResponseForm::kHeader : ResponseForm::kBlock;
    return responses_.ReadRun(name_, RunsOf(channel_), wanted,
                              method_.filtered ? ResponseForm::kFilteredBlock : unfiltered,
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
  const std::string name_;
  committer::ChannelView& channel_;
  const EventMethod& method_;
};

// An event source with private data. Each client gets its own responses, because its rights decide their content.
class PrivateEventSource final : public EventSource {
 public:
  PrivateEventSource(const base::Environment& environment, BlockResponses& responses, const std::string& name,
                     committer::ChannelView& channel, PrivateBlocks& private_blocks, Turns& encodings)
      : EventSource(environment, responses, name, channel, kPrivateMethod),
        private_responses_(encodings, channel, private_blocks) {}

  base::Handle ReadResponses(const delivery::DeliverReader& reader, const delivery::WantedRun& wanted,
                             ResponsesDone done) override {
    return private_responses_.Read(wanted.first, wanted.last,
                                   {.data = reader.message, .identity = reader.identity, .signature = reader.signature},
                                   UnlessDisputed(wanted.first, std::move(done)));
  }

 private:
  PrivateResponses private_responses_;
};

}  // namespace

// Holds the source of each method for one channel.
struct BlockEvents::Served {
  Served(BlockEvents& service, const std::string& name, committer::ChannelView& view, PrivateBlocks* private_blocks)
      : blocks(service.environment_, service.responses_, name, view, kBlockMethod),
        filtered(service.environment_, service.responses_, name, view, kFilteredMethod) {
    if (private_blocks != nullptr)
      with_private_data.emplace(service.environment_, service.responses_, name, view, *private_blocks,
                                service.private_encodings_);
  }

  delivery::DeliverSource* SourceOf(const EventMethod& method) {
    if (&method == &kPrivateMethod) return with_private_data ? &*with_private_data : nullptr;
    return method.filtered ? &filtered : &blocks;
  }

  EventSource blocks;
  EventSource filtered;
  std::optional<PrivateEventSource> with_private_data;
};

BlockEvents::BlockEvents(const base::Environment& environment, base::Server& server, committer::ChannelViews& channels,
                         const FindPrivateBlocks& find_private_blocks, delivery::DeliverServiceConfig config)
    : environment_(environment),
      responses_(environment, kMaxKeptBytes),
      private_encodings_(environment.executor, config.max_private_encodings),
      channels_(
          channels,
          [this, find_private_blocks](const std::string& name, committer::ChannelView& view) {
            return std::make_unique<Served>(*this, name, view, find_private_blocks(name));
          },
          [this](const std::string& name) {
            streams_.EndStreams(name);
            responses_.Forget(name);
          }),
      streams_(environment, server, config) {
  for (const EventMethod* method : {&kBlockMethod, &kFilteredMethod, &kPrivateMethod}) {
    streams_.Serve({.path = method->path, .data_type = method->data_type, .filtered = method->filtered},
                   [this, method](const std::string& name) {
                     Served* const served = channels_.Find(name);
                     return served == nullptr ? nullptr : served->SourceOf(*method);
                   });
  }
}

BlockEvents::~BlockEvents() = default;

}  // namespace grapevine::services
