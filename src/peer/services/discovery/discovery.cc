#include "services/discovery/discovery.h"

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/access_table.h"
#include "delivery/client_name.h"
#include "services/discovery/discovery_call.h"
#include "services/shared_limit.h"

namespace grapevine::services {

class Discovery::Impl {
 public:
  Impl(const base::Environment& environment, base::Server& server, msp::MspPtr own, const DiscoveryConfig& config,
       const DiscoverySources& sources)
      : context_{.environment = environment,
                 .own = std::move(own),
                 .config = config,
                 .sources = sources,
                 .channels = {sources.channels,
                              [](const std::string&, committer::ChannelView& view) {
                                return std::make_unique<DiscoveryChannel>(view);
                              },
                              std::bind_front(&Impl::EndCalls, this)}},
        places_(config.max_calls),
        method_(server.ServeUnary(ServedTo(base::Audience::kChannelPolicy, methods::kDiscover),
                                  [this](std::unique_ptr<base::UnaryCall> call) { Serve(std::move(call)); })) {}

 private:
  struct Running {
    base::Handle place;
    std::unique_ptr<DiscoveryCall> call;
  };

  void EndCalls(const std::string& channel) {
    std::vector<DiscoveryCall*> concerned;
    for (const auto& [id, running] : calls_) {
      if (running.call->Concerns(channel)) concerned.push_back(running.call.get());
    }
    for (DiscoveryCall* call : concerned) call->Refuse(base::StatusCode::kUnavailable, "the peer leaves the channel");
  }

  void Serve(std::unique_ptr<base::UnaryCall> call) {
    auto place =
        places_.Take(delivery::ClientOf(call->peer(), context_.config.mutual_tls), call->peer().root_authority);
    if (!place) {
      return call->Respond({.status = {.code = base::StatusCode::kResourceExhausted,
                                       .message = "too many discovery requests are being answered: try again later",
                                       .details = {}},
                            .response = {}});
    }
    const std::uint64_t id = next_id_++;
    Running& running = calls_[id];
    running.place = std::move(*place);
    running.call = std::make_unique<DiscoveryCall>(context_, std::move(call), [this, id] { calls_.erase(id); });
    running.call->Start();
  }

  DiscoveryContext context_;
  SharedLimit places_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, Running> calls_;
  base::Handle method_;
};

Discovery::Discovery(const base::Environment& environment, base::Server& server, msp::MspPtr own,
                     const DiscoverySources& sources, DiscoveryConfig config)
    : impl_(std::make_unique<Impl>(environment, server, std::move(own), config, sources)) {}
Discovery::~Discovery() = default;

}  // namespace grapevine::services
