#include "services/relay/orderer_blocks.h"

#include <utility>

namespace grapevine::services {

namespace {

constexpr char kDeliver[] = "/orderer.AtomicBroadcast/Deliver";

// The size of the responses that are kept for peers that come a little later than the first.
constexpr std::size_t kMaxSharedBytes = 64UL << 20;

}  // namespace

class OrdererBlocks::Source final : public delivery::DeliverSource {
 public:
  Source(const base::Environment& environment, BlockResponses& responses, const CheckReader& check,
         OrderedChannel& channel)
      : environment_(environment), responses_(responses), check_(check), channel_(channel) {}

  const OrderedChannel& channel() const { return channel_; }

  std::uint64_t height() const override { return channel_.height(); }
  std::uint64_t first_block() const override { return channel_.first_block(); }
  base::Handle ReadResponse(std::uint64_t number, bool headers_only, Done<base::Bytes> done) override {
    const ResponseForm form = headers_only ? ResponseForm::kOrderedHeader : ResponseForm::kOrderedBlock;
    return responses_.Read(channel_, number, form, std::move(done));
  }
  base::Handle OnGrowth(std::function<void()> grown) override { return channel_.OnGrowth(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes identity, base::Bytes signature, base::Bytes message,
                           Done<base::WallTime> done) override {
    return environment_.workers.Run(
        base::WorkKind::kVerify,
        [check = check_, config = channel_.config(),
         request =
             msp::SignedData{
                 .data = std::move(message), .identity = std::move(identity), .signature = std::move(signature)}] {
          return check(*config, config->in_maintenance() ? "/Channel/Orderer/Readers" : "/Channel/Readers", request);
        },
        std::move(done));
  }
  std::uint64_t config_sequence() const override { return channel_.config()->sequence(); }
  bool is_supplied() const override { return channel_.is_supplied(); }

 private:
  const base::Environment& environment_;
  BlockResponses& responses_;
  const CheckReader& check_;
  OrderedChannel& channel_;
};

OrdererBlocks::OrdererBlocks(const base::Environment& environment, base::Server& server,
                             delivery::DeliverServiceConfig config, CheckReader check)
    : environment_(environment),
      check_(std::move(check)),
      responses_(environment, kMaxSharedBytes),
      streams_(environment, server, config) {
  streams_.Serve({.path = kDeliver, .data_type = "ordered_block"});
}

OrdererBlocks::~OrdererBlocks() = default;

void OrdererBlocks::AddChannel(const std::string& name, OrderedChannel& channel) {
  const auto added = sources_.try_emplace(name, std::make_unique<Source>(environment_, responses_, check_, channel));
  streams_.AddChannel(kDeliver, name, *added.first->second);
}

void OrdererBlocks::RemoveChannel(const std::string& name) {
  const auto found = sources_.find(name);
  if (found == sources_.end()) return;
  streams_.RemoveChannel(name);
  responses_.Forget(found->second->channel());
  sources_.erase(found);
}

}  // namespace grapevine::services
