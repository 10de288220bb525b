#include "delivery/deliver_streams.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "delivery/client_name.h"
#include "delivery/deliver_service_stream.h"

namespace grapevine::delivery {

namespace {

// Lines about refused requests.
constexpr std::uint32_t kRefusalLines = 10;
constexpr base::Duration kRefusalPeriod = std::chrono::seconds(10);

}  // namespace

class DeliverStreams::Impl {
 public:
  Impl(const base::Environment& environment, base::Server& server, const DeliverServiceConfig& config)
      : context_{.environment = environment,
                 .config = config,
                 .refusals = base::LogLimit(environment.executor, kRefusalLines, kRefusalPeriod),
                 .budget = SendBudget(config.max_total_unsent_bytes)},
        server_(server) {
    context_.environment.log = environment.log.Renamed("common.deliver");
  }

  void Serve(DeliverMethod method, FindSource find) {
    const std::string path = method.path;
    ServedMethod& served = methods_[path];
    served.method = std::move(method);
    served.find_source = std::move(find);
    served.handle = server_.ServeStream(
        path, [this, &served](std::unique_ptr<base::Stream> stream) { Accept(served, std::move(stream)); });
  }

  void EndStreams(const std::string& channel) {
    for (auto& [id, open] : streams_) {
      if (open.stream->Reads(channel)) open.stream->Stop({DeliverStatus::kNotFound, "channel_left"});
    }
  }

  void Stop() {
    stopped_ = true;
    for (auto& [id, open] : streams_) open.stream->Stop(kStopping);
  }

 private:
  static constexpr SeekRefusal kStopping{DeliverStatus::kServiceUnavailable, "stopping"};

  struct Client {
    SendBudget budget;
    std::string organization;
    std::vector<std::uint64_t> streams{};  // oldest first
    base::SteadyTime next_look{};          // the next search for stalled streams
  };
  using Clients = std::map<std::string, Client>;
  struct Open {
    Clients::iterator client;
    std::unique_ptr<DeliverStream> stream;
  };

  void Accept(const ServedMethod& method, std::unique_ptr<base::Stream> stream) {
    const std::string name = ClientOf(stream->peer(), context_.config.mutual_tls);
    const std::string organization = stream->peer().root_authority;
    if (streams_.size() >= context_.config.max_streams && !MakeRoomFor(name, organization)) {
      CountRefused("too_many");
      stream->Finish({.code = base::StatusCode::kResourceExhausted,
                      .message = fmt::format("{} streams are served already: try again later", streams_.size()),
                      .details = {}});
      return;
    }
    const auto client = clients_
                            .try_emplace(name, Client{.budget = SendBudget(context_.config.max_client_unsent_bytes),
                                                      .organization = organization})
                            .first;
    const std::uint64_t id = next_id_++;
    client->second.streams.push_back(id);
    StreamOwner owner{.budget = client->second.budget,
                      .no_room = [this, client] { EndStalled(client->second); },
                      .over = [this, id] { Forget(id); }};
    auto served = std::make_unique<DeliverStream>(context_, method, std::move(stream), std::move(owner));
    if (stopped_) served->Stop(kStopping);
    streams_.emplace(id, Open{.client = client, .stream = std::move(served)});
  }

  // Ends the newest stream of the largest client of the largest organisation, if that has more than the new client's
  // organisation will have. Otherwise the same rule applies to the clients within its own organisation.
  bool MakeRoomFor(const std::string& name, const std::string& organization) {
    std::map<std::string_view, std::size_t> streams_of;
    for (const auto& [other, client] : clients_) streams_of[client.organization] += client.streams.size();
    const std::size_t own_streams = streams_of[organization];
    const auto largest = std::ranges::max_element(streams_of, {}, [](const auto& entry) { return entry.second; });
    const bool is_foreign = largest->second > own_streams + 1;
    const std::string_view giver = is_foreign ? largest->first : std::string_view(organization);
    const auto own = clients_.find(name);
    std::size_t most = is_foreign ? 0 : (own == clients_.end() ? 0 : own->second.streams.size()) + 1;
    std::optional<std::uint64_t> newest;
    for (const auto& [other, client] : clients_) {
      if (client.organization != giver || client.streams.size() <= most) continue;
      most = client.streams.size();
      newest = client.streams.back();
    }
    if (newest) CutOff(*newest, "too_many_of_one_client");
    return newest.has_value();
  }

  // A stream of `client` waits for memory: ends its streams that have not been read for long. The search is
  // rate-limited.
  void EndStalled(Client& client) {
    const base::SteadyTime now = context_.environment.executor.Now();
    if (now < client.next_look) return;
    client.next_look = now + context_.config.room_retry;
    std::vector<std::uint64_t> stalled;
    for (const auto& [id, open] : streams_) {
      const bool concerned =
          !context_.budget.IsBelow(SendBudget::kEighthsWithinShare) || &open.client->second == &client;
      if (concerned && open.stream->HasStalledSince(now - context_.config.stall_timeout)) stalled.push_back(id);
    }
    for (const std::uint64_t id : stalled) CutOff(id, "stalled");
  }

  void CutOff(std::uint64_t id, const char* reason) {
    CountRefused(reason);
    streams_.at(id).stream->CutOff();
    Forget(id);
  }

  void CountRefused(const char* reason) {
    context_.environment.metrics
        .GetCounter("gossip_delivery_refused", "Requests to the Deliver service that were not served.",
                    {{"type", "stream"}, {"reason", reason}})
        .Add();
  }

  void Forget(std::uint64_t id) {
    const auto client = streams_.at(id).client;
    streams_.erase(id);
    std::erase(client->second.streams, id);
    if (client->second.streams.empty()) clients_.erase(client);
  }

  DeliverContext context_;
  base::Server& server_;
  bool stopped_ = false;
  std::map<std::string, ServedMethod> methods_;  // by path
  std::uint64_t next_id_ = 0;
  Clients clients_;  // the clients that have streams
  std::map<std::uint64_t, Open> streams_;
};

DeliverStreams::DeliverStreams(const base::Environment& environment, base::Server& server,
                               const DeliverServiceConfig& config)
    : impl_(std::make_unique<Impl>(environment, server, config)) {}
DeliverStreams::~DeliverStreams() = default;

void DeliverStreams::Serve(DeliverMethod method, FindSource find) { impl_->Serve(std::move(method), std::move(find)); }
void DeliverStreams::EndStreams(const std::string& channel) { impl_->EndStreams(channel); }
void DeliverStreams::Stop() { impl_->Stop(); }

}  // namespace grapevine::delivery
