#include "membership/alive_admission.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace grapevine::membership {
namespace {

// When the peer made the message, by its own account: it makes at most one per interval on its own, so this is not
// before the truth unless its clock is wrong or it was alone for long. Saturates.
base::WallTime OwnAccount(const wire::PeerTime& timestamp, base::Duration alive_interval) {
  constexpr auto kMax = static_cast<std::uint64_t>(std::numeric_limits<base::Duration::rep>::max());
  const auto interval = static_cast<std::uint64_t>(alive_interval.count());
  if (timestamp.incarnation > kMax) return base::WallTime::max();
  const std::uint64_t left = kMax - timestamp.incarnation;
  if (interval > 0 && timestamp.sequence > left / interval) return base::WallTime::max();
  return base::WallTime(base::Duration(timestamp.incarnation + timestamp.sequence * interval));
}

Admission Meaning(Refusal refusal) {
  switch (refusal) {
    case Refusal::kDuplicate:
    case Refusal::kOlder:
    case Refusal::kOwn:
    case Refusal::kKnown:
    case Refusal::kTooOld:
      return Admission::kSeen;
    default:
      return Admission::kRefused;
  }
}

// A peer can be found dead sooner than its last alive message has been relayed to all others, which takes up to this
// long.
constexpr base::Duration kRelayTime = 3s;

// Returns whether a relayed message may have been written before its author's process ended. A member that has failed
// several dials in a row while others see it is only out of reach.
bool MayBeLastMessage(const MemberRecord* member, const wire::PeerTime& timestamp, base::SteadyTime now) {
  return member != nullptr && member->failed_dials == 1 && member->last_direct &&
         timestamp.incarnation == member->timestamp.incarnation && now - member->dial_failed < kRelayTime;
}

}  // namespace

AliveAdmission::AliveAdmission(const base::Environment& environment, msp::IdentityMapper& mapper,
                               spreading::EnvelopeVerifier& verifier, spreading::Rounds& rounds,
                               const MembershipConfig& config, Roster& roster, OwnAlive& own, Refusals& refusals)
    : environment_(environment),
      mapper_(mapper),
      verifier_(verifier),
      rounds_(rounds),
      config_(config),
      roster_(roster),
      own_(own),
      refusals_(refusals),
      twins_(environment.executor, 1, std::chrono::minutes(1)) {}

Admission AliveAdmission::Refuse(Source source, Refusal refusal) {
  refusals_.Count(source, refusal);
  return Meaning(refusal);
}

bool AliveAdmission::IsOlderThan(const wire::PeerTime& timestamp, base::Duration age) const {
  // A short interval of this peer says nothing about the author's.
  const base::Duration interval = std::max(config_.alive_interval, kDefaultAliveInterval);
  return OwnAccount(timestamp, interval) < environment_.executor.WallNow() - age;
}

// A peer may be hidden at times.
bool AliveAdmission::IsElsewhere(const wire::Envelope& envelope, const wire::AliveMessage& alive) const {
  const std::string internal = envelope.internal_endpoint();
  const std::string& external = alive.membership.endpoint;
  const bool is_known =
      external.empty() || external == own_.external_endpoint() || external == config_.external_endpoint;
  return !is_known || (!internal.empty() && internal != config_.endpoint);
}

// A message about this node matters only if its incarnation outranks ours, or if another peer uses the same key.
// Earlier messages of this very start may name an external endpoint that has changed since.
std::optional<Refusal> AliveAdmission::TestOwn(const wire::Envelope& envelope, const wire::AliveMessage& alive) const {
  const std::uint64_t incarnation = alive.timestamp.incarnation;
  if (incarnation > own_.incarnation()) return std::nullopt;
  if (incarnation != own_.incarnation() && IsElsewhere(envelope, alive)) return std::nullopt;
  return Refusal::kOwn;
}

std::optional<Refusal> AliveAdmission::Test(Source source, const wire::Envelope& envelope,
                                            const wire::AliveMessage& alive, bool direct,
                                            const MemberRecord* known) const {
  const wire::PkiId& pki_id = alive.membership.pki_id;
  const wire::PeerTime& timestamp = alive.timestamp;
  if (pki_id == mapper_.own_pki_id()) return TestOwn(envelope, alive);
  if (source == Source::kResponseDead) {
    if (known != nullptr) return Refusal::kKnown;
    if (IsOlderThan(timestamp, ForgettingTime(config_))) return Refusal::kTooOld;
  }
  switch (roster_.table().Test(pki_id, known, timestamp, direct)) {
    case MemberTable::Acceptance::kAccept:
      return std::nullopt;
    case MemberTable::Acceptance::kDuplicate:
      return Refusal::kDuplicate;
    case MemberTable::Acceptance::kOlder:
      return Refusal::kOlder;
    case MemberTable::Acceptance::kFull:
      break;
  }
  return Refusal::kFull;
}

std::optional<Admission> AliveAdmission::Screen(Source source, const wire::Envelope& envelope,
                                                const wire::AliveMessage& alive, bool direct) {
  const wire::PkiId& pki_id = alive.membership.pki_id;
  const MemberRecord* known = roster_.table().Find(pki_id);
  if (const auto refusal = Test(source, envelope, alive, direct, known)) return Refuse(source, *refusal);
  if (envelope.encoded().size() > config_.max_alive_bytes) return Refuse(source, Refusal::kTooLarge);
  if (!envelope.is_signed()) return Refuse(source, Refusal::kUnsigned);
  const bool has_identity = known != nullptr || !alive.identity.empty() || !mapper_.OrganizationOf(pki_id).empty();
  if (has_identity) return std::nullopt;
  // A secret part shows that the peer is of the own organisation, so other members have its identity. A foreign peer's
  // identity may be one that this node can never learn; otherwise the usual rounds bring it.
  if (envelope.has_secret()) rounds_.Suspect();
  return Refuse(source, Refusal::kUnknownIdentity);
}

void AliveAdmission::Check(AliveOffer&& offer, Done&& done) {
  if (offer.alive->identity.empty()) return Verify(std::move(offer), std::move(done));
  const std::uint64_t id = next_insertion_++;
  const wire::AliveMessage& alive = *offer.alive;
  insertions_[id] = mapper_.Put(alive.membership.pki_id, base::Bytes::Copy(alive.identity),
                                [this, id, offer = std::move(offer), done = std::move(done)](
                                    const base::Result<msp::IdentityMapper::Entry>& entry) mutable {
                                  const base::Handle finished = std::move(insertions_.extract(id).mapped());
                                  if (entry) return Verify(std::move(offer), std::move(done));
                                  const bool busy = entry.error().code == base::ErrorCode::kExhausted;
                                  done(offer, Refuse(offer.source, busy ? Refusal::kBusy : Refusal::kBadIdentity));
                                });
}

void AliveAdmission::Verify(AliveOffer&& offer, Done&& done) {
  const wire::PkiId& pki_id = offer.alive->membership.pki_id;
  const wire::Envelope& envelope = *offer.envelope;
  const MemberRecord* known = roster_.table().Find(pki_id);
  verifier_.Verify(
      pki_id, envelope,
      [this, alive = lifetime_.Watch(), offer = std::move(offer),
       done = std::move(done)](const base::Result<void>& verdict) {
        if (!alive.expired()) done(offer, Verified(offer, verdict));
      },
      known == nullptr ? nullptr : &known->envelope);
}

Admission AliveAdmission::Verified(const AliveOffer& offer, const base::Result<void>& verdict) {
  if (!verdict) {
    switch (verdict.error().code) {
      case base::ErrorCode::kNotFound:
        return Refuse(offer.source, Refusal::kUnknownIdentity);
      case base::ErrorCode::kExhausted:
        return Refuse(offer.source, Refusal::kBusy);
      default:
        return Refuse(offer.source, Refusal::kBadSignature);
    }
  }
  const wire::PkiId& pki_id = offer.alive->membership.pki_id;
  const MemberRecord* known = roster_.table().Find(pki_id);
  if (const auto refusal = Test(offer.source, *offer.envelope, *offer.alive, offer.direct, known)) {
    return Refuse(offer.source, *refusal);
  }
  return pki_id == mapper_.own_pki_id() ? TakeOwn(offer) : Take(offer, known);
}

Admission AliveAdmission::TakeOwn(const AliveOffer& offer) {
  const std::uint64_t incarnation = offer.alive->timestamp.incarnation;
  const bool later = incarnation > own_.incarnation();
  const bool outranked = own_.Outrank(incarnation);
  if (!twins_.Allow()) return Refuse(offer.source, Refusal::kOwn);
  if (IsElsewhere(*offer.envelope, *offer.alive)) {
    environment_.log.Error(
        "a valid message of this peer's own PKI-ID gives the endpoint '{}' instead of '{}': either another peer uses "
        "the same key, which must not be, or this one was restarted with other endpoints",
        offer.alive->membership.endpoint, own_.external_endpoint());
  } else if (!outranked) {
    environment_.log.Error(
        "a message of this peer's own PKI-ID has the greatest incarnation that there is: other peers will ignore this "
        "peer until it has a new key");
  } else if (later) {
    environment_.log.Warn(
        "a message of this peer's own PKI-ID has the later incarnation {}: the clock was set back, or another peer "
        "uses the same key; going on with incarnation {}",
        incarnation, own_.incarnation());
  }
  return Refuse(offer.source, Refusal::kOwn);
}

Admission AliveAdmission::Take(const AliveOffer& offer, const MemberRecord* known) {
  Sighting sighting{.alive = *offer.alive,
                    .envelope = *offer.envelope,
                    .organization = mapper_.OrganizationOf(offer.alive->membership.pki_id),
                    .direct = offer.direct};
  // Purged meanwhile: the record of a known member goes in an event that is still to come.
  if (sighting.organization.empty()) return Refuse(offer.source, Refusal::kUnknownIdentity);
  if (offer.source == Source::kResponseDead) {
    roster_.AdoptDead(sighting);
    return Admission::kNews;
  }
  if (!offer.direct && (known == nullptr || !known->alive)) {
    const base::Duration bound =
        config_.freshness_bound > base::Duration::zero() ? config_.freshness_bound : ForgettingTime(config_);
    sighting.doubted = IsOlderThan(offer.alive->timestamp, bound) ||
                       MayBeLastMessage(known, offer.alive->timestamp, environment_.executor.Now());
  }
  switch (roster_.See(sighting)) {
    case MemberTable::Change::kDoubted:
      return Admission::kDoubted;
    case MemberTable::Change::kRefreshed:
      return Admission::kRefreshed;
    default:
      return Admission::kNews;
  }
}

}  // namespace grapevine::membership
