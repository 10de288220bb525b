#include "privatedata/sharing/set_responder.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "privatedata/sharing/requested_sets.h"
#include "statetransfer/answer_turns.h"

namespace grapevine::privatedata {

using base::Result;
using comm::ReceivedMessagePtr;
using wire::PrivateDataDigest;

namespace {

// A request is backlog if all of its blocks are more than this far below the ledger's height.
constexpr std::uint64_t kRecentRequestBlocks = 100;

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

// Answers either the backlog or the other requests, so that commits do not queue behind reconciliation.
class SetResponder::Impl {
 public:
  Impl(base::Environment environment, SetResponderParts parts, std::string channel,
       privatestore::PrivateDataLimits limits, bool serves_backlog);

 private:
  using Id = statetransfer::AnswerTurns::Id;
  struct Answer {
    std::shared_ptr<const std::vector<WantedSets>> wanted;  // The blocks are in the order of the request.
    std::size_t next = 0;                                   // So many of them were searched.
    std::vector<FoundSet> found;                            // These sets are still to be read.
    std::map<std::string, bool> admits;                     // by policy, whether it admits the requester
    std::set<std::uint64_t> final_blocks;                   // Asking again would bring no further set of these.
    std::set<PrivateDataDigest> committed;  // These committed sets are in the answer, and are not repeated.
    ReadSets read;
    std::size_t max_bytes = 0;
    std::uint64_t collections_height = 0;
    base::SteadyTime since;
    base::Handle step;
  };

  bool MayHaveSets() const { return parts_.chain || !parts_.writer.empty(); }
  bool IsBacklog(const wire::Message& request) const;
  void Received(const ReceivedMessagePtr& message);
  void Work();
  void Begin(Id id);
  // The steps for the sets of the next blocks, one after the other.
  void NextBlock(Id id);
  void FindWithBlock(Id id);
  void Find(Id id, const base::Bytes& block);
  void Found(Id id, Result<FoundSets> found);
  void CheckAccess(Id id);
  SetReaders Readers(const Answer& answer) const;
  void Read(Id id);
  void Respond(Id id);
  void Failed(Id id, const base::Error& error);

  base::Environment environment_;
  SetResponderParts parts_;
  privatestore::TransientReader pushed_;
  privatestore::CommittedReader committed_;
  std::string channel_;
  privatestore::PrivateDataLimits limits_;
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
                         privatestore::PrivateDataLimits limits, bool serves_backlog)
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
              .max_unsent_bytes = limits_.max_unsent_bytes / (serves_backlog ? 2 : 1)},
             [this] { Work(); }) {
  requests_ = parts_.gossip.dispatcher().Register<wire::PrivateDataRequest>(
      channel_, [this, serves_backlog](const ReceivedMessagePtr& message) {
        if (IsBacklog(message->message()) == serves_backlog) Received(message);
      });
}

bool SetResponder::Impl::IsBacklog(const wire::Message& request) const {
  const std::uint64_t recent = std::max(parts_.ledger.height(), kRecentRequestBlocks) - kRecentRequestBlocks;
  return std::ranges::all_of(request.As<wire::PrivateDataRequest>()->digests,
                             [&](const PrivateDataDigest& digest) { return digest.block < recent; });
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
  std::vector<WantedSets> wanted;
  std::map<std::uint64_t, std::size_t> positions;
  for (std::size_t i = 0; i < std::min(digests.size(), limits_.max_digests); ++i) {
    const PrivateDataDigest& digest = digests[i];
    if (!MayHaveSets()) {
      answer.final_blocks.insert(digest.block);
      continue;
    }
    if (wanted.size() >= limits_.max_blocks && !positions.contains(digest.block)) continue;
    const auto [position, is_new] = positions.try_emplace(digest.block, wanted.size());
    (is_new ? wanted.emplace_back() : wanted[position->second]).push_back(digest);
  }
  answer.wanted = std::make_shared<const std::vector<WantedSets>>(std::move(wanted));
  answer.collections_height = parts_.collections_height ? parts_.collections_height() : parts_.ledger.height();
  answer.since = environment_.executor.Now();
  answer.max_bytes = turns_.Reserve(id);
  answer.step = environment_.executor.After(base::Duration::zero(), [this, id] { NextBlock(id); });
}

void SetResponder::Impl::NextBlock(Id id) {
  Answer& answer = answering_.at(id);
  if (answer.next == answer.wanted->size() || answer.read.bytes >= answer.max_bytes) return Respond(id);
  if ((*answer.wanted)[answer.next].front().block >= parts_.writer.gathered_to()) return FindWithBlock(id);
  answer.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [readers = Readers(answer), wanted = answer.wanted, next = answer.next,
       max_bytes = answer.max_bytes - answer.read.bytes] {
        return FindSettledSets(readers, std::span(*wanted).subspan(next), max_bytes);
      },
      [this, id](Result<FoundSets> found) { Found(id, std::move(found)); });
}

void SetResponder::Impl::FindWithBlock(Id id) {
  Answer& answer = answering_.at(id);
  const std::uint64_t number = (*answer.wanted)[answer.next].front().block;
  if (!parts_.chain) answer.final_blocks.insert(number);
  if (number >= parts_.ledger.height()) return Find(id, {});
  answer.step = parts_.ledger.ReadBlock(
      number, [this, id](const Result<base::Bytes>& block) { Find(id, block.value_or(base::Bytes())); });
}

void SetResponder::Impl::Find(Id id, const base::Bytes& block) {
  Answer& answer = answering_.at(id);
  answer.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [readers = Readers(answer), wanted = answer.wanted, next = answer.next, block] {
        return FindSets(readers, (*wanted)[next], block);
      },
      [this, id](Result<FoundSets> found) { Found(id, std::move(found)); });
}

void SetResponder::Impl::Found(Id id, Result<FoundSets> found) {
  if (!found) return Failed(id, found.error());
  if (found->blocks == 0) return FindWithBlock(id);
  Answer& answer = answering_.at(id);
  answer.next += found->blocks;
  answer.found = std::move(found->sets);
  answer.final_blocks.merge(found->final_blocks);
  CheckAccess(id);
}

SetReaders SetResponder::Impl::Readers(const Answer& answer) const {
  return {pushed_, committed_, parts_.writer.is_confirmed() ? parts_.chain() : nullptr, answer.collections_height,
          parts_.writer.waiting_from()};
}

// The requester is who has authenticated; under the configuration of this moment.
void SetResponder::Impl::CheckAccess(Id id) {
  Answer& answer = answering_.at(id);
  const std::string* open = nullptr;
  for (const FoundSet& set : answer.found) {
    for (const std::vector<std::string>* policies : {&set.chain_policies, &set.policies}) {
      const auto unknown =
          std::ranges::find_if(*policies, [&](const std::string& policy) { return !answer.admits.contains(policy); });
      if (unknown != policies->end()) open = &*unknown;
    }
  }
  if (open == nullptr) return Read(id);
  const comm::ConnectionInfo& requester = turns_.request(id).connection();
  answer.step =
      parts_.crypto.VerifyByPolicy(channel_, base::Bytes::Copy(*open), requester.identity, requester.evidence_signature,
                                   requester.evidence_payload, [this, id, policy = *open](const Result<void>& verdict) {
                                     answering_.at(id).admits[policy] = verdict.has_value();
                                     CheckAccess(id);
                                   });
}

void SetResponder::Impl::Read(Id id) {
  Answer& answer = answering_.at(id);
  const auto admits = [&](const std::vector<std::string>& policies) {
    return std::ranges::any_of(policies, [&](const std::string& policy) { return answer.admits.at(policy); });
  };
  std::erase_if(answer.found, [&](const FoundSet& set) {
    return !admits(set.policies) || (!set.chain_policies.empty() && !admits(set.chain_policies)) ||
           (!set.pushed && !answer.committed.insert(set.digest).second);
  });
  if (answer.found.empty()) return NextBlock(id);
  answer.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [readers = Readers(answer), found = std::move(answer.found), used_bytes = answer.read.bytes,
       max_bytes = answer.max_bytes] { return ReadFoundSets(readers, found, used_bytes, max_bytes); },
      [this, id](Result<ReadSets> read) {
        if (!read) return Failed(id, read.error());
        ReadSets& all = answering_.at(id).read;
        all.bytes += read->bytes;
        std::ranges::move(read->elements, std::back_inserter(all.elements));
        if (!read->is_cut) return NextBlock(id);
        answering_.at(id).final_blocks.clear();
        Respond(id);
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
                           privatestore::PrivateDataLimits limits)
    : recent_(std::make_unique<Impl>(environment, parts, channel, limits, false)),
      backlog_(std::make_unique<Impl>(std::move(environment), std::move(parts), std::move(channel), limits, true)) {}
SetResponder::~SetResponder() = default;

}  // namespace grapevine::privatedata
