#include "privatedata/set_responder.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "msp/block.h"
#include "privatedata/collection_policy.h"
#include "privatedata/collection_rights.h"
#include "privatedata/committed_sets.h"
#include "privatedata/committed_store.h"
#include "privatedata/transient_store.h"
#include "statetransfer/answer_turns.h"

namespace grapevine::privatedata {

using base::Result;
using comm::ReceivedMessagePtr;
using wire::PrivateDataDigest;

namespace {

struct FoundSet {
  PrivateDataDigest digest;
  std::optional<StoredSet> pushed;    // nothing: it is that of the digest's place
  std::vector<std::string> policies;  // a peer must satisfy one of them
};

struct FoundSets {
  std::vector<FoundSet> sets;
  bool is_final = false;  // It is false while validation, an import or a recovery may hide sets, or rights to them.
};

// Digests of one block, in the order in which they were asked for.
using WantedSets = std::vector<PrivateDataDigest>;

// Where sets are looked for, by a job.
struct SetReaders {
  TransientReader pushed;
  CommittedReader committed;
  std::shared_ptr<CommittedChain> chain;  // It is null unless the store is known to be this chain's.
  std::uint64_t collections_height = 0;   // The newest policies are known from this height on.
  std::uint64_t waiting_from = 0;         // Sets of blocks from here on may wait for their comparison.
};

// A set as a request's digest names it. There is none if the committed transaction at that place says something else.
struct NamedSet {
  SetName name;
  std::optional<std::string> hash;
};

class CommittedNames {
 public:
  // `block` is empty if it is not here.
  explicit CommittedNames(const base::Bytes& block)
      : block_(block), view_(block.empty() ? msp::BlockView() : msp::ParseBlock(block_).value_or(msp::BlockView())) {}

  std::optional<NamedSet> Find(const PrivateDataDigest& digest) {
    NamedSet named{{digest.tx_id, digest.chaincode, digest.collection}, std::nullopt};
    if (digest.tx_in_block < view_.transactions.size()) {
      auto known = transactions_.find(digest.tx_in_block);
      if (known == transactions_.end()) {
        const base::ByteView envelope = view_.transactions[digest.tx_in_block];
        known = transactions_.emplace(digest.tx_in_block, validation::ParseTransaction(envelope)).first;
      }
      const auto sets = FindCommittedSets(known->second);
      const auto expected = std::ranges::find_if(sets, [&](const CommittedSet& set) {
        return set.chaincode == digest.chaincode && set.collection == digest.collection;
      });
      if (expected == sets.end() || (!digest.tx_id.empty() && digest.tx_id != known->second.id)) return std::nullopt;
      named.name.tx_id = known->second.id;
      named.hash = std::string(expected->hash);
    }
    if (named.name.tx_id.empty()) return std::nullopt;
    return named;
  }

 private:
  base::Bytes block_;
  msp::BlockView view_;
  std::map<std::uint64_t, validation::Transaction> transactions_;  // each is taken apart once
};

// Finds the requested sets. Runs on a worker.
Result<FoundSets> FindSets(const SetReaders& readers, const WantedSets& wanted, const base::Bytes& block) {
  CommittedNames names(block);
  std::optional<RightsFinder> rights;
  if (readers.chain != nullptr) rights.emplace(*readers.chain, readers.collections_height);
  if (rights && !wanted.empty()) {  // All digests name one block.
    const auto checked = readers.committed.CheckPurgesHold(wanted.begin()->block);
    if (!checked && checked.error().code == base::ErrorCode::kUnavailable) return FoundSets();
    if (!checked) return std::unexpected(checked.error());
  }
  FoundSets found{.sets = {}, .is_final = rights && readers.chain->height() >= readers.collections_height};
  for (const PrivateDataDigest& digest : wanted) {
    if (digest.block >= readers.waiting_from) found.is_final = false;
    const bool is_before_ledger = rights && digest.block < readers.chain->first_block();
    const auto named = names.Find(digest);
    if (!named && !is_before_ledger) continue;
    const bool is_committed = is_before_ledger || (rights && named->hash);
    const auto standing = is_committed ? readers.committed.StandingOf(PlaceOf(digest)) : Standing::kUnknown;
    if (!standing) return std::unexpected(standing.error());
    if (*standing == Standing::kHeld) {
      auto admitted = rights->Find({digest.chaincode, digest.collection}, digest.block);
      if (!admitted) return std::unexpected(admitted.error());
      if (HasExpired(digest.block, admitted->block_to_live, readers.chain->height())) continue;
      found.sets.push_back({digest, std::nullopt, std::move(admitted->policies)});
      continue;
    }
    if (!named) continue;
    auto sets = readers.pushed.Find(named->name, named->hash);
    if (!sets) return std::unexpected(sets.error());
    for (StoredSet& set : *sets) {
      auto policy = MemberPolicy(set.collection_configs, digest.collection);
      if (policy) found.sets.push_back({digest, std::move(set), {std::move(*policy)}});
    }
  }
  return found;
}

struct ReadSets {
  std::vector<wire::PrivateDataElement> elements;
  std::size_t bytes = 0;
  bool is_cut = false;
};

// Reads as many sets as `max_bytes` allows, but at least one. Runs on a worker.
Result<ReadSets> ReadFoundSets(const SetReaders& readers, const std::vector<FoundSet>& found, std::size_t max_bytes) {
  ReadSets read;
  for (const FoundSet& wanted : found) {
    read.is_cut = read.bytes > 0 && wanted.pushed && read.bytes + wanted.pushed->bytes > max_bytes;
    if (read.is_cut) break;
    auto content =
        wanted.pushed ? readers.pushed.Read(wanted.pushed->id) : readers.committed.Read(PlaceOf(wanted.digest));
    if (!content) return std::unexpected(content.error());
    if (!*content) continue;
    read.is_cut = read.bytes > 0 && read.bytes + (*content)->size() > max_bytes;
    if (read.is_cut) break;
    if (read.elements.empty() || read.elements.back().digest != wanted.digest) {
      read.elements.push_back({.digest = wanted.digest, .rwsets = {}});
    }
    auto& rwsets = read.elements.back().rwsets;
    base::Bytes rwset(std::move(**content));
    if (std::ranges::find(rwsets, rwset) != rwsets.end()) continue;
    read.bytes += rwset.size();
    rwsets.push_back(std::move(rwset));
  }
  // The store may have been recovered since the sets were found.
  for (const wire::PrivateDataElement& element : read.elements) {
    const auto checked = readers.chain ? readers.committed.CheckPurgesHold(element.digest.block) : Result<void>();
    if (!checked) return std::unexpected(checked.error());
  }
  return read;
}

// The requester waits for one element for each digest. Sets that it does not get, whatever the reason, have an element
// without content. Fabric's reconciler, which names no transaction, asks for such a set again, and before 2.5 does so
// at once and for ever. So it gets no empty element for a block whose answer is final.
void AddEmptyElements(const std::vector<PrivateDataDigest>& digests, const std::set<std::uint64_t>& final_blocks,
                      std::vector<wire::PrivateDataElement>& elements) {
  std::set<PrivateDataDigest> answered;
  for (const wire::PrivateDataElement& element : elements) answered.insert(element.digest);
  for (const PrivateDataDigest& digest : digests) {
    if (digest.tx_id.empty() && final_blocks.contains(digest.block)) continue;
    if (answered.insert(digest).second) elements.push_back({.digest = digest, .rwsets = {}});
  }
}

}  // namespace

class SetResponder::Impl {
 public:
  Impl(base::Environment environment, SetResponderParts parts, std::string channel, PrivateDataLimits limits);

 private:
  using Id = statetransfer::AnswerTurns::Id;
  struct Answer {
    std::map<std::uint64_t, WantedSets> wanted;  // by block
    std::vector<FoundSet> found;                 // the sets of the block that is being looked at
    std::map<std::string, bool> admits;          // by policy, whether it admits the requester
    std::set<std::uint64_t> final_blocks;        // Asking again would bring no further set of these.
    ReadSets read;
    std::size_t max_bytes = 0;
    std::uint64_t collections_height = 0;
    base::SteadyTime since;
    base::Handle step;
  };

  bool MayHaveSets() const { return parts_.chain || !parts_.writer.empty(); }
  void Received(const ReceivedMessagePtr& message);
  void Work();
  void Begin(Id id);
  // The steps for the sets of one block, one after the other.
  void NextBlock(Id id);
  void Find(Id id, const base::Bytes& block);
  void Judge(Id id);
  SetReaders Readers(const Answer& answer) const;
  void Read(Id id);
  void Respond(Id id);
  void Failed(Id id, const base::Error& error);

  base::Environment environment_;
  SetResponderParts parts_;
  TransientReader pushed_;
  CommittedReader committed_;
  std::string channel_;
  PrivateDataLimits limits_;
  base::Counter& answers_;
  base::Counter& sets_sent_;
  base::Counter& dropped_;
  base::Histogram& durations_;
  base::LogLimit log_limit_;

  statetransfer::AnswerTurns turns_;
  std::map<Id, Answer> answering_;
  base::Handle requests_;
};

SetResponder::Impl::Impl(base::Environment environment, SetResponderParts parts, std::string channel,
                         PrivateDataLimits limits)
    : environment_(std::move(environment)),
      parts_(std::move(parts)),
      pushed_(parts_.index, channel),
      committed_(parts_.index, channel),
      channel_(std::move(channel)),
      limits_(limits),
      answers_(environment_.metrics.GetCounter(
          "gossip_privdata_answers", "Requests for private data that were answered", {{"channel", channel_}})),
      sets_sent_(environment_.metrics.GetCounter("gossip_privdata_sets_sent",
                                                 "Private data sets in answers to requests", {{"channel", channel_}})),
      dropped_(environment_.metrics.GetCounter("gossip_privdata_requests_dropped",
                                               "Requests for private data beyond the bounds", {{"channel", channel_}})),
      durations_(environment_.metrics.GetTimeHistogram("gossip_privdata_retrieve_duration",
                                                       "Seconds to read what a remote peer asks for from the ledger",
                                                       {{"channel", channel_}})),
      log_limit_(environment_.executor, 1, std::chrono::seconds(10)),
      turns_(environment_.executor,
             {.max_requests = limits_.max_requests,
              .max_requests_per_peer = limits_.max_requests_per_peer,
              .max_answers = limits_.max_answers,
              .max_answers_per_peer = limits_.max_answers_per_peer,
              .max_answer_bytes = limits_.max_answer_bytes,
              .max_unsent_bytes = limits_.max_unsent_bytes},
             [this] { Work(); }) {
  requests_ = parts_.gossip.dispatcher().Register<wire::PrivateDataRequest>(
      channel_, [this](const ReceivedMessagePtr& message) { Received(message); });
}

void SetResponder::Impl::Received(const ReceivedMessagePtr& message) {
  if (!turns_.Push(message)) dropped_.Add();
  Work();
}

void SetResponder::Impl::Work() {
  while (const auto id = turns_.Next()) Begin(*id);
}

void SetResponder::Impl::Begin(Id id) {
  Answer& answer = answering_[id];
  const auto& digests = turns_.request(id).message().As<wire::PrivateDataRequest>()->digests;
  for (std::size_t i = 0; i < std::min(digests.size(), limits_.max_digests); ++i) {
    const PrivateDataDigest& digest = digests[i];
    if (!MayHaveSets()) {
      answer.final_blocks.insert(digest.block);
      continue;
    }
    if (answer.wanted.size() >= limits_.max_blocks && !answer.wanted.contains(digest.block)) continue;
    answer.wanted[digest.block].push_back(digest);
  }
  answer.collections_height = parts_.collections_height ? parts_.collections_height() : parts_.ledger.height();
  answer.since = environment_.executor.Now();
  answer.max_bytes = turns_.Reserve(id);
  answer.step = environment_.executor.After(base::Duration::zero(), [this, id] { NextBlock(id); });
}

void SetResponder::Impl::NextBlock(Id id) {
  Answer& answer = answering_.at(id);
  if (answer.wanted.empty() || answer.read.bytes >= answer.max_bytes) return Respond(id);
  const std::uint64_t number = answer.wanted.begin()->first;
  if (number >= parts_.ledger.height()) return Find(id, {});
  answer.step = parts_.ledger.ReadBlock(
      number, [this, id](const Result<base::Bytes>& block) { Find(id, block.value_or(base::Bytes())); });
}

void SetResponder::Impl::Find(Id id, const base::Bytes& block) {
  Answer& answer = answering_.at(id);
  auto wanted = answer.wanted.extract(answer.wanted.begin());
  answer.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [readers = Readers(answer), wanted = std::move(wanted.mapped()), block] {
        return FindSets(readers, wanted, block);
      },
      [this, id, number = wanted.key()](Result<FoundSets> found) {
        if (!found) return Failed(id, found.error());
        answering_.at(id).found = std::move(found->sets);
        if (found->is_final || !parts_.chain) answering_.at(id).final_blocks.insert(number);
        Judge(id);
      });
}

SetReaders SetResponder::Impl::Readers(const Answer& answer) const {
  return {pushed_, committed_, parts_.writer.is_confirmed() ? parts_.chain() : nullptr, answer.collections_height,
          parts_.writer.waiting_from()};
}

// The requester is who has authenticated; under the configuration of this moment.
void SetResponder::Impl::Judge(Id id) {
  Answer& answer = answering_.at(id);
  const std::string* open = nullptr;
  for (const FoundSet& set : answer.found) {
    const auto unknown =
        std::ranges::find_if(set.policies, [&](const std::string& policy) { return !answer.admits.contains(policy); });
    if (unknown != set.policies.end()) open = &*unknown;
  }
  if (open == nullptr) return Read(id);
  const comm::ConnectionInfo& requester = turns_.request(id).connection();
  answer.step =
      parts_.crypto.VerifyByPolicy(channel_, base::Bytes::Copy(*open), requester.identity, requester.evidence_signature,
                                   requester.evidence_payload, [this, id, policy = *open](const Result<void>& verdict) {
                                     answering_.at(id).admits[policy] = verdict.has_value();
                                     Judge(id);
                                   });
}

void SetResponder::Impl::Read(Id id) {
  Answer& answer = answering_.at(id);
  std::erase_if(answer.found, [&](const FoundSet& set) {
    return std::ranges::none_of(set.policies, [&](const std::string& policy) { return answer.admits.at(policy); });
  });
  if (answer.found.empty()) return NextBlock(id);
  answer.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [readers = Readers(answer), found = std::move(answer.found), max_bytes = answer.max_bytes - answer.read.bytes] {
        return ReadFoundSets(readers, found, max_bytes);
      },
      [this, id](Result<ReadSets> read) {
        if (!read) return Failed(id, read.error());
        if (read->is_cut) answering_.at(id).final_blocks.clear();
        ReadSets& all = answering_.at(id).read;
        all.bytes += read->bytes;
        std::ranges::move(read->elements, std::back_inserter(all.elements));
        NextBlock(id);
      });
}

void SetResponder::Impl::Failed(Id id, const base::Error& error) {
  if (log_limit_.Allow()) {
    environment_.log.Error("channel {}: cannot read private data that is asked for: {}", channel_, error.message);
  }
  parts_.writer.Suspect();
  answering_.at(id).final_blocks.clear();
  Respond(id);
}

void SetResponder::Impl::Respond(Id id) {
  auto answer = std::move(answering_.extract(id).mapped());
  const wire::Message& request = turns_.request(id).message();
  answers_.Add();
  sets_sent_.Add(answer.read.elements.size());
  durations_.Observe(environment_.executor.Now() - answer.since);
  AddEmptyElements(request.As<wire::PrivateDataRequest>()->digests, answer.final_blocks, answer.read.elements);
  turns_.Respond(id, wire::UnsignedEnvelope(wire::NewMessage(wire::PrivateDataResponse{std::move(answer.read.elements)},
                                                             request.channel, request.nonce)));
  Work();
}

SetResponder::SetResponder(base::Environment environment, SetResponderParts parts, std::string channel,
                           PrivateDataLimits limits)
    : impl_(std::make_unique<Impl>(std::move(environment), std::move(parts), std::move(channel), limits)) {}
SetResponder::~SetResponder() = default;

}  // namespace grapevine::privatedata
