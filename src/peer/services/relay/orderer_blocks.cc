#include "services/relay/orderer_blocks.h"

#include <memory>
#include <utility>

#include "base/access_table.h"
#include "delivery/run_source.h"
#include "msp/msp_principal.pb.h"
#include "validation/known_identities.h"

namespace grapevine::services {

namespace {

// The size of the responses that are kept for peers that come a little later than the first.
constexpr std::size_t kMaxSharedBytes = 64UL << 20;

bool HasMspRole(const msp::ChannelConfig& config, const msp::Identity& identity, ::common::MSPRole::MSPRoleType type) {
  ::common::MSPRole role;
  role.set_msp_identifier(identity.msp_id());
  role.set_role(type);
  ::common::MSPPrincipal principal;
  principal.set_principal(role.SerializeAsString());
  return config.msp_manager().CheckPrincipal(identity, principal).has_value();
}

// Runs on a worker.
base::Result<base::WallTime> CheckRelayReader(const CheckReader& check, const msp::ChannelConfig& config,
                                              const msp::SignedData& request) {
  auto reader = check(config, config.in_maintenance() ? "/Channel/Orderer/Readers" : "/Channel/Readers", request);
  if (!reader) return reader;
  const auto identity = validation::DeserializeKnown(config.msp_manager(), request.identity);
  const auto has_role = [&](auto type) { return identity && HasMspRole(config, **identity, type); };
  if (has_role(::common::MSPRole::PEER) || has_role(::common::MSPRole::ORDERER)) return reader;
  const std::string policy = endorsement::PolicyOf(config, "event/Block");
  const auto client = check(config, policy, request);
  if (client) return reader;
  const msp::Msp* const own = identity ? config.msp_manager().Find((*identity)->msp_id()) : nullptr;
  const bool may_be_peer = own != nullptr && !own->has_node_ous() && !own->is_idemix();
  return base::Wrap(client.error(), "channel {}: a member of {} {}, and event/Block needs {}", config.channel_id(),
                    own == nullptr ? "an unknown MSP" : own->id(),
                    may_be_peer ? "counts as a client, because that MSP has no NodeOUs" : "is not a peer", policy);
}

}  // namespace

class OrdererBlocks::Source final : public delivery::RunSource {
 public:
  Source(OrdererBlocks& service, std::string name, OrderedChannel& channel)
      : service_(service), name_(std::move(name)), channel_(channel) {}

  std::uint64_t height() const override { return channel_.height(); }
  std::uint64_t first_block() const override { return channel_.first_block(); }
  base::Handle ReadResponses(const delivery::DeliverReader& /*reader*/, const delivery::WantedRun& wanted,
                             ResponsesDone done) override {
    const ResponseForm form = wanted.headers_only ? ResponseForm::kOrderedHeader : ResponseForm::kOrderedBlock;
    return service_.responses_.ReadRun(name_, RunsOf(service_.environment_.workers, channel_), wanted, form,
                                       std::move(done));
  }
  base::Handle OnGrowth(std::function<void()> grown) override { return channel_.OnGrowth(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                           Done<base::WallTime> done) override {
    return service_.environment_.workers.Run(
        base::WorkKind::kVerify,
        [check = service_.check_, config = channel_.config(),
         request =
             msp::SignedData{
                 .data = std::move(message), .identity = std::move(identity), .signature = std::move(signature)}] {
          return CheckRelayReader(check, *config, request);
        },
        std::move(done));
  }
  std::uint64_t config_sequence() const override { return channel_.config()->sequence(); }
  bool is_supplied() const override { return channel_.is_supplied(); }

 private:
  OrdererBlocks& service_;
  const std::string name_;
  OrderedChannel& channel_;
};

OrdererBlocks::OrdererBlocks(const base::Environment& environment, base::Server& server, OrderedChannels& channels,
                             delivery::DeliverServiceConfig config, CheckReader check)
    : environment_(environment),
      check_(std::move(check)),
      responses_(environment, kMaxSharedBytes),
      sources_(
          channels,
          [this](const std::string& name, OrderedChannel& channel) {
            return std::make_unique<Source>(*this, name, channel);
          },
          [this](const std::string& name) {
            streams_.EndStreams(name);
            responses_.Forget(name);
          }),
      streams_(environment, server, config) {
  streams_.Serve(
      {.path = ServedTo(base::Audience::kChannelPolicy, methods::kOrdererDeliver), .data_type = "ordered_block"},
      [this](const std::string& name) { return sources_.Find(name); });
}

OrdererBlocks::~OrdererBlocks() = default;

}  // namespace grapevine::services
