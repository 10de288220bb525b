#include "endorsement/known_creators.h"

#include "validation/precomputed_keys.h"

namespace grapevine::endorsement {

msp::IdentityPtr IdentityOf(const KnownCreator& known) {
  if (!known.asks_much || known.identity->is_anonymous() || known.identity->key().precomputed() != nullptr)
    return known.identity;
  const auto key = validation::PrecomputeForClient(known.identity->certificate()->public_key());
  return key == nullptr ? known.identity : known.identity->With(key);
}

// Halving the counts lets creators go that were frequent long ago.
void KnownCreators::MakeRoom() {
  while (creators_.size() > kMaxKnown / 2) {
    std::erase_if(creators_, [](const auto& creator) { return creator.second.proposals == 0; });
    for (auto& [serialized, creator] : creators_) creator.proposals /= 2;
  }
}

}  // namespace grapevine::endorsement
