#include "endorsement/known_creators.h"

#include "validation/precomputed_keys.h"

namespace grapevine::endorsement {

msp::IdentityPtr IdentityOf(const KnownCreator& known) {
  if (!known.asks_much || known.identity->key().precomputed() != nullptr) return known.identity;
  const auto key = validation::PrecomputeForClient(known.identity->certificate()->public_key());
  return key == nullptr ? known.identity : known.identity->With(key);
}

}  // namespace grapevine::endorsement
