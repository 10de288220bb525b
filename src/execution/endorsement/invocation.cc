#include "endorsement/invocation.h"

#include <fmt/ranges.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/log_event.h"
#include "base/read_attempt.h"
#include "endorsement/admission.h"
#include "endorsement/answer_memory.h"
#include "endorsement/chaincode_call.h"
#include "endorsement/execution.h"
#include "endorsement/private_wait.h"
#include "endorsement/refused_query.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Result;
using chaincode::Message;
using chaincode::Request;

namespace {

// The log names a chaincode whose queries have no index at most once in this time.
constexpr base::Duration kScanWarningInterval = std::chrono::minutes(1);
// A query that has waited for memory gets room for the rows that one job usually reads at most.
constexpr std::size_t kBytesOfQueryJob = std::size_t{4} << 20;

// Adds a request to the record, and returns a responder that adds the answer, too.
chaincode::Responder RecordExchange(const std::shared_ptr<Execution>& record, const std::string& chaincode,
                                    const Request& request, chaincode::Responder respond) {
  record->is_cut = record->bytes >= kMaxRecordedBytes;
  if (record->is_cut) return respond;
  record->bytes += sizeof(Exchange) + request.message.size();
  record->exchanges.push_back({.chaincode = chaincode, .request = request.Decode()});
  return [record, position = record->exchanges.size() - 1,
          respond = std::move(respond)](Result<std::string> answer) mutable {
    record->bytes += answer ? answer->size() : answer.error().message.size();
    record->exchanges[position].answer = answer;
    respond(std::move(answer));
  };
}

bool IsQueryRequest(Message::Type type) {
  return type == Message::GET_STATE_BY_RANGE || type == Message::GET_QUERY_RESULT ||
         type == Message::GET_HISTORY_FOR_KEY || type == Message::QUERY_STATE_NEXT;
}

std::size_t CostOfRequest(const Request& request) {
  return StepCost::Of(IsQueryRequest(request.type) ? StepCost::kQuery : StepCost::kRequest, request.payload.size());
}

// Charges the client for a job's answer, or for the next job if there is no answer yet.
void ChargeAnswer(const Scope& scope, const Result<QueryAnswer>& answer) {
  const auto call = scope.FindCall();
  if (call != nullptr && answer) call->Charge(*answer ? StepCost::Of(0, (*answer)->size()) : StepCost::kQuery);
}

bool IsWriteRequest(Message::Type type) {
  return type == Message::PUT_STATE || type == Message::DEL_STATE || type == Message::PURGE_PRIVATE_DATA ||
         type == Message::PUT_STATE_METADATA || type == Message::WRITE_BATCH_STATE;
}

// Answers by as many jobs as it takes, so that those of others begin in between.
class RequestAnswer {
 public:
  RequestAnswer(const EndorserContext& context, std::shared_ptr<Scope> scope, std::shared_ptr<StateRequests> requests,
                const std::string& package_id, chaincode::Responder respond)
      : context_(context),
        scope_(std::move(scope)),
        requests_(std::move(requests)),
        respond_(std::move(respond)),
        memory_(*scope_, package_id) {}

  // Call it once. Destroying this object gives it up.
  void Start(const Request& request) {
    request_ = request;
    // The request has just been recorded, unless the record is full.
    if (scope_->record != nullptr && !scope_->record->is_cut) exchange_ = scope_->record->exchanges.size() - 1;
    const base::ByteView collection = QueriedCollection(request_);
    if (collection.empty()) return Begin();
    BeginAfter(SetsOfQuery(*scope_, requests_->chaincode(), std::string(collection)));
  }

 private:
  void BeginAfter(const NeededSets& sets) {
    ReadWhenStored(context_, *scope_, sets, pending_, [this](const Result<void>& stored) {
      if (stored) return Begin();
      if (!RefuseQuery(stored.error()) && scope_->root().unavailable.empty())
        scope_->SetUnavailable(stored.error().message);
      auto respond = std::move(respond_);  // may destroy this object
      respond(std::unexpected(stored.error()));
    });
  }

  // Makes the proposal fail, whatever its chaincode does with the error. Returns false unless the request is a query of
  // private data that this peer cannot answer for now.
  bool RefuseQuery(const base::Error& error) {
    if (error.code != ErrorCode::kUnavailable || requests_->collections().has_refused()) return false;
    const base::ByteView collection = QueriedCollection(request_);
    if (collection.empty() && error.cause != base::ErrorCause::kPrivateQuery) return false;
    const std::string name = collection.empty() ? "" : fmt::format("collection '{}'", collection);
    const std::string reason = error.message.contains(name) ? error.message : name + ": " + error.message;
    scope_->SetUnavailable(fmt::format("{}{} (see `grapevine privatedata status`)", kRefusedQuery, reason));
    context_.environment.metrics
        .GetCounter("grapevine_private_refused_queries", "Ranges and queries of private data that the peer has refused",
                    {{"channel", scope_->config->channel_id()}, {"chaincode", requests_->chaincode()}})
        .Add();
    return true;
  }

  void Begin() {
    is_search_ = requests_->IsSearch(request_);
    requests_->forms() = context_.values.Find(scope_->config->channel_id(), requests_->chaincode(), request_);
    if (request_.type == Message::GET_QUERY_RESULT) report_ = std::make_shared<QueryReport>();
    Run(request_);
  }

  // Runs the job that begins to answer `request`, or without a request the next job. A query cannot read its rows
  // again, so its job looks for room when it begins, unless it has just been granted some.
  void Run(std::optional<Request> request, bool has_room = false) {
    const bool is_scan = !request && requests_->IsAboutToScan();
    Searches& turns = is_scan ? context_.collection_scans : is_search_ ? context_.searches : context_.reads;
    const bool takes_turns = is_scan || is_search_ || (context_.config.max_reads > 0 && !IsWriteRequest(request_.type));
    const auto done = [this, is_first = request.has_value()](Result<QueryAnswer> answer) {
      if (answer || answer.error().cause != base::ErrorCause::kPutOff) return Done(std::move(answer));
      memory_.Await((is_first ? 0 : requests_->queries().UnfinishedBytes()) + kBytesOfQueryJob,
                    [this, is_first] { Run(is_first ? std::optional(request_) : std::nullopt, /*has_room=*/true); });
    };
    auto job = [requests = requests_, request = std::move(request), report = report_,
                is_overdrawn = IsQueryRequest(request_.type) && !has_room ? memory_.OverdrawnFlag()
                                                                          : nullptr]() -> Result<QueryAnswer> {
      if (is_overdrawn != nullptr && *is_overdrawn)
        return base::WithCause(base::ErrorCause::kPutOff,
                               base::Fail(ErrorCode::kExhausted, "the job waits for memory"));
      return request ? requests->Answer(*request, report) : requests->Continue();
    };
    pending_ =
        takes_turns ? turns.Run({scope_, &scope_->jobs}, std::move(job), done) : scope_->jobs.Run(std::move(job), done);
  }

  // Counts the answer, or the part of it that exists. Returns false if the request waits for memory instead, and then
  // reads its keys again.
  bool Keep(Result<QueryAnswer>& answer) {
    std::size_t bytes = 0;
    if (answer) bytes = *answer ? (*answer)->size() : requests_->queries().UnfinishedBytes();
    if (const auto fits = memory_.CheckLimit(bytes); !fits) {
      requests_->queries().CloseAll();
      answer = std::unexpected(fits.error());
      bytes = 0;
    }
    if (IsQueryRequest(request_.type)) {
      memory_.Hold(bytes);
    } else if (!memory_.TryHold(bytes)) {
      memory_.Await(bytes, [this] { Begin(); });
      return false;
    }
    return true;
  }

  void Done(Result<QueryAnswer> answer) {
    ChargeAnswer(*scope_, answer);
    if (answer && report_ != nullptr) ReportQuery(std::exchange(report_, nullptr));
    if (!Keep(answer)) return;
    if (answer && !*answer) return Run(std::nullopt);
    if (auto missed = requests_->TakeMissedSet()) {
      // The value is in the key's last set, or in an earlier one if that transaction wrote only metadata.
      const int misses = ++misses_[missed->last];
      if (misses == 2) missed->first = {};
      if (misses <= 2) return BeginAfter(*missed);
    }
    // A gateway takes a chaincode's error as final, although a sibling may still have the removed value.
    if (!answer && !RefuseQuery(answer.error()) && answer.error().cause == base::ErrorCause::kRemovedValues &&
        scope_->root().unavailable.empty())
      scope_->SetUnavailable(answer.error().message);
    request_ = {};
    context_.values.Update(std::exchange(requests_->forms(), {}));
    if (!answer) NoteShortQuery(answer.error());
    auto respond = std::move(respond_);  // may destroy this object
    respond(answer ? Result<std::string>(std::move(**answer)) : std::unexpected(answer.error()));
  }

  void NoteShortQuery(const base::Error& error) const {
    const QueryRefusal refusal = RefusalOf(error);
    std::optional<base::Error>& noted = scope_->root().short_query;
    if (refusal > (noted ? RefusalOf(*noted) : QueryRefusal::kNone)) noted = error;
    if (refusal == QueryRefusal::kOverLimit && scope_->record != nullptr)
      scope_->record->reached_query_limit = context_.config.keys.total_query_limit;
  }

  // An observer gives its own warning about a scan.
  void ReportQuery(const std::shared_ptr<const QueryReport>& report) const {
    TellOfMissingIndex(report->missing_index);
    if (Execution* const record = scope_->record.get()) {
      if (exchange_) record->exchanges[*exchange_].query = report;
      if (record->missing_index.empty()) record->missing_index = report->missing_index;
    } else if (report->is_unindexed()) {
      WarnOfScan(*report);
    }
  }

  // The line omits the selector, whose values may be private.
  void WarnOfScan(const QueryReport& report) const {
    const std::string& chaincode = requests_->chaincode();
    const auto limit =
        context_.scan_warnings.try_emplace(chaincode, context_.environment.executor, 1U, kScanWarningInterval);
    if (!limit.first->second.Allow()) return;
    context_.environment.log.Warn(
        "no index serves a rich query of chaincode {} in channel {}, so it scans all documents: {:.500}", chaincode,
        scope_->config->channel_id(),
        report.suggested_index.empty() ? "compare an indexed field with $eq, $gt or $lt, outside $or"
                                       : "add to META-INF/statedb/couchdb the index " + report.suggested_index);
  }

  void TellOfMissingIndex(const std::vector<std::string>& fields) const {
    if (fields.empty() || !context_.told_of_index.insert(requests_->chaincode()).second) return;
    context_.environment.log.With(base::kEventField, base::kCallEvent)
        .Warn(
            "chaincode {} sorts by {:.200}, and no index of its package serves that query: this Grapevine peer "
            "answers, but a Fabric peer with CouchDB refuses; add the index to META-INF/statedb/couchdb",
            requests_->chaincode(), fmt::to_string(fmt::join(fields, ", ")));
  }

  const EndorserContext& context_;
  const std::shared_ptr<Scope> scope_;
  const std::shared_ptr<StateRequests> requests_;
  chaincode::Responder respond_;
  AnswerMemory memory_;
  Request request_;                       // until it is answered
  std::map<state::Version, int> misses_;  // It counts how often a private value of each version was not here.
  bool is_search_ = false;
  std::optional<std::size_t> exchange_;  // the position of the request in the record
  std::shared_ptr<QueryReport> report_;  // null except during the first job of a rich query
  base::Handle pending_;
};

}  // namespace

std::string Invocation::Encode(const Proposal& proposal, base::ByteView channel, const protos::ChaincodeInput& input) {
  return chaincode::EncodeInvocation(input.is_init(), channel, proposal.transaction_id, input, proposal.bytes);
}

void Invocation::Start(std::optional<InvocableChaincode> invocable, std::string message) {
  message_ = std::move(message);
  // Nothing to look up: most chaincodes have no Init.
  if (invocable && !invocable->init_required && !input_.is_init()) return Run(invocable->package_id);
  pending_ = scope_->jobs.Run(
      [simulation = scope_->simulation, config = scope_->config, organization = context_.parts.msp->id(),
       packages = context_.installed(), name = chaincode_, is_init = input_.is_init(),
       known = std::move(invocable)]() -> Result<std::string> {
        auto found = known ? Result<InvocableChaincode>(*known)
                           : FindInvocable(*simulation, *config, organization, *packages, name);
        if (!found) {
          return base::Wrap(found.error(), "[channel {}] failed to get chaincode container info for {}",
                            config->channel_id(), name);
        }
        GRAPEVINE_TRY(CheckInit(*simulation, name, *found, is_init));
        return std::move(found->package_id);
      },
      [this](const Result<std::string>& package_id) {
        if (package_id) return Run(*package_id);
        End(base::Wrap(package_id.error(), "invalid invocation"));
      });
}

void Invocation::ReadIndexes(const std::string& package_id) {
  pending_ = context_.parts.packages->Read(package_id, [this, package_id](Result<std::string> package) {
    if (!package && package.error().code != ErrorCode::kNotFound) {
      return End(base::Wrap(package.error(), "could not read the indexes of {}", package_id));
    }
    // The file of an installed package may come back, so its absence is not remembered.
    const bool is_missing = !package && context_.parts.packages->list()->labels().contains(package_id);
    pending_ = scope_->jobs.Run(
        [package = std::move(package)] {
          return std::make_shared<const PackageIndexes>(package ? ReadPackageIndexes(*package) : PackageIndexes());
        },
        [this, package_id, is_missing](std::shared_ptr<const PackageIndexes> indexes) {
          context_.indexes[package_id] = std::move(indexes);
          Run(package_id);
          if (is_missing) context_.indexes.erase(package_id);
        });
  });
}

void Invocation::Run(const std::string& package_id) {
  const auto indexes = context_.indexes.find(package_id);
  const bool has_rich_queries = context_.config.database == state::StateDatabase::kCouchDb;
  if (has_rich_queries && indexes == context_.indexes.end()) return ReadIndexes(package_id);
  requests_ = std::make_shared<StateRequests>(scope_->simulation,
                                              Caller{.chaincode = chaincode_,
                                                     .is_init = input_.is_init(),
                                                     .indexes = has_rich_queries ? indexes->second : nullptr,
                                                     .config = scope_->config,
                                                     .signers = scope_->signers},
                                              context_.config);
  package_id_ = package_id;
  if (change_) requests_->collections().SetOutdated();
  if (message_.empty()) message_ = Encode(*proposal_, scope_->config->channel_id(), input_);
  pending_ = context_.parts.chaincodes->Execute(
      package_id,
      {.is_init = input_.is_init(),
       .channel = scope_->config->channel_id(),
       .transaction_id = proposal_->transaction_id,
       .input = {},
       .proposal = {},
       .message = std::exchange(message_, {})},
      [this](const Request& request, chaincode::Responder respond) { return Answer(request, std::move(respond)); },
      [this, package_id](Result<Message> message) {
        // An invocation that only waited for a stuck process has had no effect, so the new process gets it.
        if (!message && message.error().code == ErrorCode::kCancelled && !has_asked_) return Run(package_id);
        End(std::move(message));
      });
}

void Invocation::End(Result<Message> message) {
  auto ended = std::move(ended_);  // may destroy this object
  ended(std::move(message));
}

base::Handle Invocation::Answer(const Request& request, chaincode::Responder respond) {
  has_asked_ = true;
  const auto call = scope_->FindCall();
  bool& lacks_memory = scope_->root().lacks_memory;
  if (call != nullptr && !call->TakeForKept(request.payload.size() * AdmittedCall::kResultCopies)) lacks_memory = true;
  if (lacks_memory && IsWriteRequest(request.type)) {
    // A transaction never reads its own writes, so the chaincode cannot notice that they are dropped.
    if (call != nullptr) call->EndTurn();
    respond(std::string());
    return {};
  }
  if (lacks_memory && scope_->jobs.is_idle()) scope_->simulation->IgnoreReads();
  if (call == nullptr || call->TakeTurn(CostOfRequest(request))) return AnswerInTurn(request, std::move(respond));
  auto answer = std::make_unique<base::Handle>();
  base::Handle turn = call->AwaitTurn([this, answer = answer.get(), request, respond = std::move(respond)]() mutable {
    *answer = AnswerInTurn(request, std::move(respond));
  });
  return base::Handle([turn = std::move(turn), answer = std::move(answer)]() mutable {
    turn.Reset();
    answer.reset();
  });
}

base::Handle Invocation::AnswerInTurn(const Request& request, chaincode::Responder respond) {
  if (scope_->record != nullptr) respond = RecordExchange(scope_->record, chaincode_, request, std::move(respond));
  if (request.type == Message::INVOKE_CHAINCODE) {
    // The called chaincode's result cannot be read again, and passing it on at once frees its memory soonest.
    auto call =
        std::make_unique<ChaincodeCall>(context_, proposal_, scope_,
                                        [memory = std::make_unique<AnswerMemory>(*scope_, package_id_),
                                         respond = std::move(respond)](Result<std::string> answer) mutable {
                                          if (const auto fits = memory->CheckLimit(answer ? answer->size() : 0); !fits)
                                            answer = std::unexpected(fits.error());
                                          if (answer) memory->Hold(answer->size());
                                          respond(std::move(answer));
                                        });
    call->Start(std::string(request.payload));
    return base::Handle([call = std::move(call)]() mutable { call.reset(); });
  }
  if (scope_->jobs.is_idle() && requests_->IsQuick(request)) {
    // The answer is never in parts, and needs no grant of memory: it is small, or its rows are in memory already.
    static_assert(base::ReadAttempt::kMaxBytes <= AdmittedCall::kSmallRequest);
    auto answer = base::ReadAttempt::Run([&] { return requests_->Answer(request); });
    if (!base::ReadAttempt::WouldWait(answer)) {
      ChargeAnswer(*scope_, answer);
      respond(answer ? Result<std::string>(std::move(**answer)) : std::unexpected(answer.error()));
      return {};
    }
  }
  if (change_) {
    respond = [this, respond = std::move(respond)](Result<std::string> answer) mutable {
      if (!answer && requests_->collections().has_refused()) scope_->root().missed_change = change_;
      respond(std::move(answer));
    };
  }
  auto answer = std::make_unique<RequestAnswer>(context_, scope_, requests_, package_id_, std::move(respond));
  answer->Start(request);
  return base::Handle([answer = std::move(answer)]() mutable { answer.reset(); });
}

}  // namespace grapevine::endorsement
