#include "services/permission.h"

#include "endorsement/access.h"

namespace grapevine::services {

void Permission::Ask(std::function<void(base::Result<void>)> done) {
  granted_ = false;
  turn_ = proofs_.Run(request_.identity, connection_, [this, done = std::move(done)]() mutable {
    return turns_.Take([this, done = std::move(done)]() mutable { Check(std::move(done)); });
  });
}

void Permission::Check(std::function<void(base::Result<void>)> done) {
  const msp::ChannelConfigPtr config = channel_.config();
  sequence_ = config->sequence();
  endorsement::KnownCreator found = clients_.Find(config, request_.identity);
  const msp::IdentityPtr known = found.identity;
  verdict_ = environment_.workers.Run(
      base::WorkKind::kVerify,
      [config, resource = resource_, request = request_, found = std::move(found)] {
        return endorsement::FindPermitted(*config, resource, request, endorsement::IdentityOf(found));
      },
      [this, config, known, done = std::move(done)](const base::Result<msp::IdentityPtr>& client) {
        turn_.Reset();
        if (!client) return done(std::unexpected(client.error()));
        if (*client != known) clients_.Remember(config, request_.identity, *client);
        expires_ = expiry_ == Expiry::kChecked ? (*client)->not_after() : base::WallTime::max();
        if (expires_ < environment_.executor.WallNow()) {
          return done(base::Fail(base::ErrorCode::kDenied, "the client's identity has expired"));
        }
        granted_ = true;
        done({});
      });
}

}  // namespace grapevine::services
