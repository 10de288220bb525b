// Pulls the identities behind PKI-IDs from other members (docs/protocol/dissemination.md#identities).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "comm/comm.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"
#include "spreading/intake.h"
#include "spreading/peer_view.h"
#include "spreading/pull_engine.h"

namespace grapevine::membership {

struct IdentityExchangeConfig {
  spreading::PullConfig pull;
  std::size_t max_stored = 20000;                         // signed identity messages kept for others
  std::size_t max_item_bytes = std::size_t{64} << 10;     // one of them; a certificate has a few KiB at most
  std::size_t max_update_bytes = std::size_t{4} << 20;    // given at a time; what is missing is asked for again
  base::Duration sign_retry = std::chrono::seconds(1);    // after the own message could not be signed
  base::Duration refused_for = std::chrono::seconds(60);  // identities that the mapper refused are not asked for
  std::size_t max_refused = 1000;                         // the oldest one makes room
  std::size_t max_refused_of_update = 100;                // per update; the rest of it is dropped
};

// Serves the own signed identity and those that were pulled; puts what it pulls into the mapper. What the mapper purges
// disappears here in the same event. One executor.
//
// Items of an update are checked one after the other: hash, then the signature, then the mapper (validity, expiry). An
// item that nobody could have taken for genuine (undecodable, another PKI-ID than its identity's, wrong signature)
// drops the rest of its update, as in Fabric. A genuine-looking identity that the mapper refuses (revoked, expired, of
// an organisation that this node does not know) does not: its sender may be in other channels than this node, and in
// Fabric the identities behind it never arrive. It is remembered and not asked for again for a while. Refusals are
// counted in gossip_membership_refused{type="peer_identity"}.
class IdentityExchange final : public spreading::PullItems {
 public:
  IdentityExchange(base::Environment environment, comm::Comm& comm, spreading::Rounds& rounds,
                   msp::IdentityMapper& mapper, msp::MessageCrypto& crypto, const spreading::PeerView& peers,
                   IdentityExchangeConfig config);
  IdentityExchange(const IdentityExchange&) = delete;
  IdentityExchange& operator=(const IdentityExchange&) = delete;

  // Signs the own identity message (again and again until it succeeds) and starts the rounds.
  void Start();
  // A pull message of type identity with a legal tag.
  void Handle(const comm::ReceivedMessagePtr& message, const spreading::Ticket& ticket) {
    engine_.Handle(message, ticket);
  }
  // Call this after a configuration update: identities that were refused may be acceptable now, and are asked for
  // again.
  void Reconsider();

  std::size_t stored() const { return stored_.size(); }     // the own one included
  std::size_t checking() const { return updates_.size(); }  // updates whose items are being checked

  // spreading::PullItems. Partners: everybody alive. Digest and Find: members only, alive or dead; for requesters of
  // another organisation those of it and of the own one with an external endpoint; for those of an unknown one, nobody.
  std::vector<const spreading::Peer*> Partners(base::Random& random, std::size_t count) const override;
  bool Wants(const base::Bytes& id) const override;
  bool MayLack() override { return std::exchange(news_, false); }
  void Receive(const comm::ReceivedMessagePtr& update, const std::vector<wire::Envelope>& items,
               const spreading::Ticket& ticket) override;
  std::vector<base::Bytes> Digest(const comm::ConnectionInfo& requester) const override;
  std::vector<wire::Envelope> Find(const comm::ConnectionInfo& requester,
                                   const std::vector<base::Bytes>& ids) const override;

 private:
  struct Stored {
    wire::Envelope envelope;
    std::string organization;  // MSP id; of the own one PeerView::Self says it, which may learn it later
  };

  // A peer_identity message in a buffer of its own.
  struct Item {
    wire::Envelope envelope;
    wire::PkiId pki_id;
    base::Bytes identity;
  };

  // An update whose items are being checked, one at a time.
  struct Update {
    wire::PkiId sender;
    std::vector<wire::Envelope> items;
    spreading::Ticket ticket;
    std::size_t next = 0;
    std::size_t refused = 0;  // by the mapper
    Item current{};
    base::Handle step{};
  };

  // Identities that the mapper refused, for a while. Never more than `capacity`: the oldest makes room, so that filling
  // it only makes the others be asked for again. A PKI-ID does not determine where its identity is split into MSP id
  // and certificate, so a hostile peer that happens to be the one asked for another peer's identity can get it in here:
  // that delays it by this time, where silence would delay it by one round.
  class RefusedIdentities {
   public:
    RefusedIdentities(const base::Executor& executor, base::Duration duration, std::size_t capacity)
        : executor_(executor), duration_(duration), capacity_(capacity) {}

    bool Contains(const wire::PkiId& pki_id) const {
      const auto found = until_.find(pki_id);
      return found != until_.end() && found->second > executor_.Now();
    }
    void Add(const wire::PkiId& pki_id) {
      if (Contains(pki_id) || capacity_ == 0) return;
      while (!order_.empty() && (order_.size() >= capacity_ || !Contains(order_.front()))) {
        until_.erase(order_.front());
        order_.pop_front();
      }
      order_.push_back(pki_id);
      until_[pki_id] = executor_.Now() + duration_;
    }
    void Clear() {
      order_.clear();
      until_.clear();
    }

   private:
    const base::Executor& executor_;
    base::Duration duration_;
    std::size_t capacity_;
    std::deque<wire::PkiId> order_;  // the order in which they were added, and expire
    std::map<wire::PkiId, base::SteadyTime> until_;
  };

  void Sign();
  void Store(const wire::PkiId& pki_id, wire::Envelope envelope, std::string organization) {
    stored_[pki_id] = {std::move(envelope), std::move(organization)};
    news_ = true;
    ids_.reset();
  }
  // Keys of `stored_`, in order, in one buffer.
  const std::vector<base::Bytes>& Ids() const;
  bool IsStored(base::ByteView id) const;
  bool Wants(const wire::PkiId& pki_id) const;
  bool MayKnow(const comm::ConnectionInfo& requester, const wire::PkiId& pki_id, const std::string& organization) const;
  std::expected<Item, const char*> Decode(const wire::Envelope& envelope) const;
  void Continue(std::uint64_t id);
  void Verified(std::uint64_t id, const base::Result<void>& verdict);
  void Inserted(std::uint64_t id, bool known_before, const base::Result<msp::IdentityMapper::Entry>& entry);
  void SkipRefused(std::uint64_t id, const base::Error& error);
  void DropRest(std::uint64_t id, const char* reason, const std::string& details);
  void Refuse(const char* reason, std::size_t count = 1);

  base::Environment environment_;
  msp::IdentityMapper& mapper_;
  msp::MessageCrypto& crypto_;
  const spreading::PeerView& peers_;
  const IdentityExchangeConfig config_;
  base::LogLimit log_limit_;
  base::Counter& learned_;
  std::map<wire::PkiId, Stored> stored_;
  bool news_ = false;                                    // since the last round
  mutable std::optional<std::vector<base::Bytes>> ids_;  // made when asked for
  mutable std::size_t next_asked_ = 0;                   // place in ids_
  RefusedIdentities refused_;
  std::map<std::uint64_t, Update> updates_;
  std::uint64_t next_id_ = 1;  // the next update's id
  base::Handle signing_;
  base::Handle purges_;
  spreading::PullEngine engine_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::membership
