// The parts of Msp that read and describe an Idemix organisation.
#include <memory>
#include <string>
#include <utility>

#include "msp/idemix/member.h"
#include "msp/msp.h"
#include "msp/msp_state.h"
#include "wire/field_reader.h"

namespace grapevine::msp {

MspPtr Msp::CreateIdemix(std::string id, base::ByteView config, MspVersion version) {
  base::ByteView issuer_key;
  for (wire::FieldReader reader(config); reader.Next();) {
    if (reader.field().IsBytes(2)) issuer_key = reader.field().bytes;
  }
  auto state = std::make_unique<State>();
  state->id = std::move(id);
  state->version = version;
  state->idemix_organization =
      std::make_shared<const idemix::Organization>(idemix::Organization{idemix::Issuer::Read(issuer_key)});
  return MspPtr(new Msp(std::move(state)));
}

base::Result<void> Msp::CheckIssuerKey() const {
  if (!is_idemix() || state_->idemix_organization->issuer) return {};
  return std::unexpected(state_->idemix_organization->issuer.error());
}

base::ByteView Msp::issuer_hash() const {
  if (!is_idemix() || !state_->idemix_organization->issuer) return {};
  return state_->idemix_organization->issuer->hash;
}

}  // namespace grapevine::msp
