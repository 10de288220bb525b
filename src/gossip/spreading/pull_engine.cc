#include "spreading/pull_engine.h"

#include <algorithm>
#include <compare>
#include <deque>
#include <optional>
#include <set>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "base/inspection.h"

namespace grapevine::spreading {
namespace {

// This many timed-out requests still accept their update. Block repair sends about one request a second.
constexpr std::size_t kMaxOverdueFetches = 64;

enum class Role : std::uint8_t { kInitiator, kResponder };

enum class Phase : std::uint8_t {
  kDigest,     // The initiator has sent a hello and awaits the digest.
  kCollected,  // The initiator has this digest and awaits those of the other peers.
  kUpdate,     // The initiator has sent a request and awaits the update.
  kRequest,    // The responder accepts one request with this nonce.
  kServed,     // The responder has answered. The session counts against the peer's limit until its deadline.
};

// Identifies a session. A nonce is valid only in one role and on the connections of one peer.
struct SessionKey {
  Role role = Role::kInitiator;
  wire::PkiId peer;
  std::uint64_t nonce = 0;

  friend auto operator<=>(const SessionKey&, const SessionKey&) = default;
};

struct Session {
  Phase phase = Phase::kDigest;
  base::SteadyTime deadline{};
  std::size_t partner = 0;  // kDigest, kCollected: index in the round
  std::size_t asked = 0;    // kUpdate: how many ids were asked for
  std::uint64_t fetch = 0;  // kUpdate: the id of the Fetch call, or 0 for a round
  bool with_hello = false;  // kUpdate: a hello went with the request, so a digest comes too
};

}  // namespace

// Holds the sessions of both roles, indexed by key and by deadline.
class PullEngine::SessionTable {
 public:
  Session* Find(const SessionKey& key) {
    const auto found = sessions_.find(key);
    return found == sessions_.end() ? nullptr : &found->second;
  }
  // Adds the session, or replaces the one with this key.
  void Put(const SessionKey& key, const Session& session) {
    Erase(key);
    sessions_.emplace(key, session);
    deadlines_.emplace(session.deadline, key);
    GRAPEVINE_INVARIANT(sessions_.size() == deadlines_.size());
  }
  void Erase(const SessionKey& key) {
    const auto found = sessions_.find(key);
    if (found == sessions_.end()) return;
    deadlines_.erase({found->second.deadline, key});
    sessions_.erase(found);
  }
  void Clear() {
    sessions_.clear();
    deadlines_.clear();
    overdue_.clear();
  }
  // Remembers a request that has timed out. On a slow link every update is late, and dropping them would make repair
  // ask for the same blocks for ever.
  void AddOverdue(const SessionKey& key, std::size_t asked) {
    if (overdue_.size() == kMaxOverdueFetches) overdue_.pop_front();
    overdue_.push_back({.key = key, .asked = asked});
  }
  // Forgets an overdue request, and returns how many ids it asked for.
  std::optional<std::size_t> TakeOverdue(const SessionKey& key) {
    const auto found = std::ranges::find(overdue_, key, &Overdue::key);
    if (found == overdue_.end()) return std::nullopt;
    const std::size_t asked = found->asked;
    overdue_.erase(found);
    return asked;
  }
  // Counts the sessions in which this engine responds to the peer, but stops at `limit`.
  std::size_t CountResponding(const wire::PkiId& peer, std::size_t limit) const {
    std::size_t count = 0;
    for (auto at = sessions_.lower_bound({Role::kResponder, peer, 0});
         at != sessions_.end() && at->first.peer == peer && count < limit; ++at) {
      ++count;
    }
    return count;
  }
  std::optional<base::SteadyTime> NextDeadline() const {
    if (deadlines_.empty()) return std::nullopt;
    return deadlines_.begin()->first;
  }
  const SessionKey& Next() const { return deadlines_.begin()->second; }
  std::size_t size() const { return sessions_.size(); }

 private:
  struct Overdue {
    SessionKey key;
    std::size_t asked = 0;
  };

  std::deque<Overdue> overdue_;  // The oldest is first.
  std::map<SessionKey, Session> sessions_;
  std::set<std::pair<base::SteadyTime, SessionKey>> deadlines_;
};

// The state of a round while its digests are being collected.
struct PullEngine::Round {
  struct Partner {
    comm::RemotePeer remote;
    SessionKey session;
  };
  std::vector<Partner> partners;
  base::SteadyTime begun;
  std::size_t unanswered = 0;
  std::map<base::Bytes, std::vector<std::size_t>> owners;  // wanted id -> partners that announced it
};

PullEngine::PullEngine(base::Environment environment, comm::Comm& comm, Rounds& rounds, PullItems& items,
                       wire::PullType type, std::string channel, PullConfig config)
    : environment_(std::move(environment)),
      comm_(comm),
      rounds_(rounds),
      items_(items),
      type_(type),
      channel_(std::move(channel)),
      config_(config),
      sessions_(std::make_unique<SessionTable>()) {}

PullEngine::~PullEngine() = default;

std::size_t PullEngine::sessions() const { return sessions_->size(); }

void PullEngine::Start() {
  stopped_ = false;
  if (joined_.has_value()) return;
  joined_ =
      rounds_.Join(config_.pull_interval, [this](base::Random& random, bool quiet) { BeginRound(random, quiet); });
}

void PullEngine::Stop() {
  stopped_ = true;
  joined_.reset();
  round_.reset();
  sessions_->Clear();
  ArmExpiry();
  for (const auto& [fetch, done] : fetches_) FinishFetch(fetch, false);
}

void PullEngine::Handle(const comm::ReceivedMessagePtr& received, const Ticket& ticket) {
  if (stopped_) return;
  const wire::Message& message = received->message();
  if (wire::PullTypeOf(message) != type_ || message.channel != channel_) return Refuse(*received, "wrong_type");
  if (const auto* hello = message.As<wire::PullHello>()) return HandleHello(*received, *hello);
  if (const auto* digest = message.As<wire::PullDigest>()) return HandleDigest(*received, *digest);
  if (const auto* request = message.As<wire::PullRequest>()) return HandleRequest(*received, *request);
  if (const auto* update = message.As<wire::PullUpdate>()) return HandleUpdate(received, *update, ticket);
}

// ---- Initiator

void PullEngine::BeginRound(base::Random& random, bool quiet) {
  GRAPEVINE_INVARIANT(expiry_at_ == sessions_->NextDeadline());
  if (round_ != nullptr) EndDigestWait();  // The pull interval is shorter than the digest wait.
  const bool may_lack = items_.MayLack();
  const std::size_t count = quiet && !may_lack ? std::min<std::size_t>(1, config_.peers) : config_.peers;
  Round round;
  round.begun = environment_.executor.Now();
  base::Duration digest_wait = config_.digest_wait;
  for (const Peer* peer : items_.Partners(random, count)) {
    round.partners.push_back({peer->remote(), {Role::kInitiator, peer->pki_id, environment_.random.Next()}});
    digest_wait = std::max(digest_wait, 2 * comm_.RoundTrip(peer->pki_id));
  }
  if (round.partners.empty()) return;
  round.unanswered = round.partners.size();
  round_ = std::make_unique<Round>(std::move(round));
  for (std::size_t i = 0; i < round_->partners.size(); ++i) {
    const Round::Partner& partner = round_->partners[i];
    sessions_->Put(partner.session,
                   {.phase = Phase::kDigest, .deadline = environment_.executor.Now() + digest_wait, .partner = i});
    SendHello(partner.remote, partner.session.nonce);
  }
  ArmExpiry();
}

void PullEngine::HandleDigest(const comm::ReceivedMessage& message, const wire::PullDigest& digest) {
  Session* session = sessions_->Find({Role::kInitiator, message.connection().pki_id, digest.nonce});
  if (session == nullptr) return Refuse(message, "unknown_nonce");
  if (session->with_hello) return;
  if (session->phase != Phase::kDigest) return Refuse(message, "repeated");
  GRAPEVINE_INVARIANT(round_ != nullptr && round_->unanswered > 0);
  session->phase = Phase::kCollected;
  const std::size_t partner = session->partner;
  const std::size_t count = Limit(message, digest.digests);
  for (std::size_t i = 0; i < count; ++i) {
    const base::Bytes& id = digest.digests[i];
    auto known = round_->owners.find(id);
    if (known == round_->owners.end()) {
      if (!items_.Wants(id)) continue;
      known = round_->owners.emplace(base::Bytes::Copy(id), std::vector<std::size_t>()).first;
    }
    if (known->second.empty() || known->second.back() != partner) known->second.push_back(partner);
  }
  if (--round_->unanswered == 0 && !config_.waits_full_time) EndDigestWait();
}

void PullEngine::EndDigestWait() {
  const Round round = std::move(*std::exchange(round_, nullptr));
  std::vector<std::vector<base::Bytes>> requests(round.partners.size());
  for (const auto& [id, owners] : round.owners) {
    if (!items_.Wants(id)) continue;  // The item has arrived in the meantime.
    requests[owners[environment_.random.Below(owners.size())]].push_back(id);
  }
  for (std::size_t i = 0; i < requests.size(); ++i) {
    const Round::Partner& partner = round.partners[i];
    if (requests[i].empty()) {
      sessions_->Erase(partner.session);
      continue;
    }
    // The round has waited longer than usual for distant peers. Its nonces may have expired, so start new sessions.
    SessionKey key = partner.session;
    const bool is_late = environment_.executor.Now() - round.begun > config_.digest_wait;
    if (is_late) {
      base::MarkRecovery("pull-session-renewed");
      sessions_->Erase(key);
      key.nonce = environment_.random.Next();
      SendHello(partner.remote, key.nonce);
    }
    sessions_->Put(key, {.phase = Phase::kUpdate,
                         .deadline = environment_.executor.Now() + config_.response_wait,
                         .asked = requests[i].size(),
                         .with_hello = is_late});
    SendRequest(partner.remote, key.nonce, std::move(requests[i]));
  }
  ArmExpiry();
}

void PullEngine::HandleUpdate(const comm::ReceivedMessagePtr& message, const wire::PullUpdate& update,
                              const Ticket& ticket) {
  const SessionKey key{Role::kInitiator, message->connection().pki_id, update.nonce};
  if (const auto asked = sessions_->TakeOverdue(key)) {
    if (update.data.size() > *asked) return Refuse(*message, "more_than_asked");
    base::MarkRecovery("late-pull-update");
    return items_.Receive(message, update.data, ticket);
  }
  const Session* session = sessions_->Find(key);
  if (session == nullptr || session->phase != Phase::kUpdate) return Refuse(*message, "unknown_nonce");
  if (update.data.size() > session->asked) return Refuse(*message, "more_than_asked");
  const std::uint64_t fetch = session->fetch;
  sessions_->Erase(key);
  ArmExpiry();
  if (fetch != 0) FinishFetch(fetch, true);
  items_.Receive(message, update.data, ticket);
}

base::Handle PullEngine::Fetch(const comm::RemotePeer& peer, std::vector<base::Bytes> ids, FetchDone done) {
  const std::uint64_t fetch = ++last_fetch_;
  fetches_.emplace(fetch, std::move(done));
  base::Handle handle(lifetime_.Guard([this, fetch] { fetches_.erase(fetch); }));
  if (stopped_ || ids.empty() || !peer.pki_id.has_value()) {
    FinishFetch(fetch, false);
    return handle;
  }
  const SessionKey key{Role::kInitiator, *peer.pki_id, environment_.random.Next()};
  sessions_->Put(key, {.phase = Phase::kUpdate,
                       .deadline = environment_.executor.Now() + 2 * config_.response_wait,
                       .asked = ids.size(),
                       .fetch = fetch,
                       .with_hello = true});
  ArmExpiry();
  SendHello(peer, key.nonce);
  SendRequest(peer, key.nonce, std::move(ids));
  return handle;
}

void PullEngine::FinishFetch(std::uint64_t fetch, bool answered) {
  environment_.executor.Post(lifetime_.Guard([this, fetch, answered] {
    auto finished = fetches_.extract(fetch);
    if (!finished.empty()) finished.mapped()(answered);
  }));
}

void PullEngine::SendHello(const comm::RemotePeer& peer, std::uint64_t nonce) {
  comm_.Send(Encode(wire::PullHello{.nonce = nonce, .type = type_}), {peer});
}

void PullEngine::SendRequest(const comm::RemotePeer& peer, std::uint64_t nonce, std::vector<base::Bytes> ids) {
  // Later rounds ask for the other blocks.
  if (type_ == wire::PullType::kBlock && comm_.HasExceededLimit(*peer.pki_id)) ids.resize(1);
  comm_.Send(Encode(wire::PullRequest{.nonce = nonce, .digests = std::move(ids), .type = type_}), {peer});
  items_.Requested(*peer.pki_id);
}

// ---- Responder

void PullEngine::HandleHello(const comm::ReceivedMessage& message, const wire::PullHello& hello) {
  const SessionKey key{Role::kResponder, message.connection().pki_id, hello.nonce};
  if (sessions_->Find(key) != nullptr) return Refuse(message, "repeated");
  if (sessions_->CountResponding(key.peer, config_.max_sessions_per_peer) >= config_.max_sessions_per_peer) {
    return Refuse(message, "too_many_of_peer");
  }
  if (sessions_->size() >= config_.max_sessions) return Refuse(message, "too_many");
  sessions_->Put(key, {.phase = Phase::kRequest, .deadline = environment_.executor.Now() + config_.request_wait});
  ArmExpiry();
  std::vector<base::Bytes> ids = items_.Digest(message.connection());
  if (ids.empty()) return;
  message.Respond(Encode(wire::PullDigest{.nonce = hello.nonce, .digests = std::move(ids), .type = type_}));
}

void PullEngine::HandleRequest(const comm::ReceivedMessage& message, const wire::PullRequest& request) {
  Session* session = sessions_->Find({Role::kResponder, message.connection().pki_id, request.nonce});
  if (session == nullptr) return Refuse(message, "unknown_nonce");
  if (session->phase != Phase::kRequest) return Refuse(message, "repeated");
  session->phase = Phase::kServed;
  std::vector<base::Bytes> ids;
  std::unordered_set<std::string_view> seen;
  const std::size_t count = Limit(message, request.digests);
  for (std::size_t i = 0; i < count; ++i) {
    if (seen.insert(request.digests[i].view()).second) ids.push_back(request.digests[i]);
  }
  std::vector<wire::Envelope> found = items_.Find(message.connection(), ids);
  if (found.empty()) return;
  message.Respond(Encode(wire::PullUpdate{.nonce = request.nonce, .data = std::move(found), .type = type_}));
}

// ---- Both

std::size_t PullEngine::Limit(const comm::ReceivedMessage& message, const std::vector<base::Bytes>& ids) {
  if (ids.size() <= config_.max_digest_items) return ids.size();
  Refuse(message, "too_many_ids");  // Only the excess ids are ignored.
  return config_.max_digest_items;
}

void PullEngine::Refuse(const comm::ReceivedMessage& message, const char* reason) {
  environment_.metrics
      .GetCounter("gossip_pull_refused", "Pull messages, or parts of them, that were ignored",
                  {{"type", wire::TypeName(message.message().content)}, {"reason", reason}})
      .Add();
}

void PullEngine::ArmExpiry() {
  const auto next = sessions_->NextDeadline();
  if (next == expiry_at_) return;
  expiry_at_ = next;
  expiry_timer_.Reset();
  if (!next.has_value()) return;
  expiry_timer_ = environment_.executor.After(*next - environment_.executor.Now(), [this] { Expire(); });
}

void PullEngine::Expire() {
  expiry_at_.reset();
  while (sessions_->NextDeadline().has_value() && *sessions_->NextDeadline() <= environment_.executor.Now()) {
    const SessionKey key = sessions_->Next();
    const Session session = *sessions_->Find(key);
    if (session.phase == Phase::kDigest || session.phase == Phase::kCollected) {
      EndDigestWait();
      continue;
    }
    if (session.fetch != 0) FinishFetch(session.fetch, false);
    if (session.phase == Phase::kUpdate) sessions_->AddOverdue(key, session.asked);
    sessions_->Erase(key);
  }
  ArmExpiry();
}

}  // namespace grapevine::spreading
