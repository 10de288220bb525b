#include "endorsement/state_requests.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/read_attempt.h"
#include "committer/validated_blocks.h"
#include "crypto/hash.h"
#include "endorsement/disabled_calls.h"
#include "endorsement/key_metadata.h"
#include "endorsement/rich_query.h"
#include "ledger/varint.h"
#include "state/couch_rules.h"
#include "validation/prepared_block.h"
#include "wire/decode.h"
#include "wire/flat_message.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Request;
using Message = protos::ChaincodeMessage;

namespace {

template <typename T>
Result<T> Parse(ByteView payload) {
  auto request = wire::Decode<T>(payload);
  if (!request) return base::Wrap(request.error(), "unmarshal failed");
  return request;
}

// Returns the number of the field in which a request about keys names its collection.
std::uint32_t CollectionField(Message::Type type) {
  return type == Message::PUT_STATE || type == Message::GET_STATE_BY_RANGE ? 3 : 2;
}

bool NamesCollection(const Request& request) {
  return !ledger::BytesField(request.payload, CollectionField(request.type)).empty();
}

Result<std::string> Done(const Result<void>& result) {
  return result ? Result<std::string>(std::string()) : std::unexpected(result.error());
}

std::string ContentOf(std::optional<state::StoredValue> value) {
  return value ? std::move(value->value) : std::string();
}

Result<void> RefuseInInit(bool is_init) {
  if (!is_init) return {};
  return Fail(ErrorCode::kDenied, "private data APIs are not allowed in chaincode Init()");
}

}  // namespace

ByteView QueriedCollection(const Request& request) {
  if (request.type != Message::GET_STATE_BY_RANGE && request.type != Message::GET_QUERY_RESULT) return {};
  return ledger::BytesField(request.payload, CollectionField(request.type));
}

Result<QueryAnswer> StateRequests::Answer(const Request& request, const std::shared_ptr<QueryReport>& report) {
  // Decodes the payload as what the method takes.
  const auto call = [&]<typename R, typename T>(Result<R> (StateRequests::*method)(const T&)) -> Result<QueryAnswer> {
    GRAPEVINE_ASSIGN(const auto& parsed, Parse<T>(request.payload));
    if constexpr (std::is_void_v<R>) {
      return Done((this->*method)(parsed));
    } else {
      return (this->*method)(parsed);
    }
  };
  switch (request.type) {
    case Message::GET_STATE:
    case Message::PUT_STATE:
    case Message::DEL_STATE: {  // These are by far the most frequent requests, and are read in place.
      const std::uint32_t collection_field = CollectionField(request.type);
      const auto fields = wire::ReadFlat(request.payload, {1, collection_field});
      if (!fields) return base::Wrap(fields.error(), "unmarshal failed");
      const ByteView key = fields->bytes[1];
      const ByteView collection = fields->bytes[collection_field];
      if (request.type == Message::GET_STATE) return Get(collection, key);
      return Done(Put(collection, key, request.type == Message::PUT_STATE ? fields->bytes[2] : ByteView()));
    }
    case Message::GET_STATE_MULTIPLE:
      return call(&StateRequests::GetMultiple);
    case Message::GET_PRIVATE_DATA_HASH:
      return call(&StateRequests::GetHash);
    case Message::GET_STATE_METADATA:
      return call(&StateRequests::GetMetadata);
    case Message::PURGE_PRIVATE_DATA:
      return call(&StateRequests::Purge);
    case Message::PUT_STATE_METADATA:
      return call(&StateRequests::PutMetadata);
    case Message::WRITE_BATCH_STATE:
      return call(&StateRequests::WriteBatch);
    case Message::GET_STATE_BY_RANGE:
      return call(&StateRequests::GetRange);
    case Message::GET_QUERY_RESULT: {
      const auto query = Parse<protos::GetQueryResult>(request.payload);
      return query ? GetQueryResult(*query, report) : std::unexpected(query.error());
    }
    case Message::GET_HISTORY_FOR_KEY:
      return call(&StateRequests::GetHistory);
    case Message::QUERY_STATE_NEXT:
    case Message::QUERY_STATE_CLOSE: {
      GRAPEVINE_ASSIGN(const auto& query, Parse<protos::QueryState>(request.payload));
      if (request.type == Message::QUERY_STATE_CLOSE) return queries_.Close(query.id());
      return queries_.Next(query.id());
    }
    default:
      return Fail(ErrorCode::kInternal, "it is no request about the state");
  }
}

bool StateRequests::IsSearch(const Request& request) const {
  return has_couchdb() &&
         (request.type == Message::GET_QUERY_RESULT || (request.type == Message::QUERY_STATE_NEXT && has_searched_));
}

bool StateRequests::IsQuick(const Request& request) const {
  constexpr std::size_t kMaxBytes = std::size_t{64} << 10;
  if (request.payload.size() > kMaxBytes) return false;
  switch (request.type) {
    case Message::GET_STATE: {
      // The form of a value in CouchDB may depend on blocks, and private values are in another store.
      if (base::ReadAttempt::is_thread_busy() || has_couchdb() || NamesCollection(request)) return false;
      const committer::OpenState* const frozen = simulation_->state().frozen_state();
      return frozen != nullptr && dynamic_cast<const base::AttemptableIndex*>(frozen->index.get()) != nullptr;
    }
    case Message::PUT_STATE:
    case Message::DEL_STATE:
      return !NamesCollection(request);
    case Message::QUERY_STATE_NEXT:
      return queries_.HasNextInMemory(std::string(ledger::BytesField(request.payload, 1)));
    default:
      return request.type == Message::QUERY_STATE_CLOSE;
  }
}

// ---- Who may

Result<void> StateRequests::BeginRead(const std::string& collection) {
  GRAPEVINE_TRY(RefuseInInit(caller_.is_init));
  return collections_.CheckRead(collection, caller_.signers);
}

Result<void> StateRequests::BeginWrite(const std::string& collection) {
  GRAPEVINE_TRY(RefuseInInit(caller_.is_init));
  GRAPEVINE_TRY(collections_.CheckWrite(collection, caller_.signers));
  return collections_.CheckExists(collection);
}

Result<void> StateRequests::CheckMetadata() const {
  if (validation::RulesOf(*caller_.config) >= validation::Rules::kV1_3) return {};
  return Fail(ErrorCode::kDenied,
              "key level endorsement is not enabled, channel application capability of V1_3 or later is required");
}

// ---- Reading

Result<std::string> StateRequests::Get(ByteView collection, ByteView key) {
  if (!collection.empty()) return GetPrivate(std::string(collection), key);
  GRAPEVINE_TRY(CheckFits(key));
  GRAPEVINE_ASSIGN(auto&& value, simulation_->Get(caller_.chaincode, key));
  if (!has_couchdb()) return ContentOf(std::move(value));
  return forms_.Read(simulation_->state(), {}, key, std::move(value));
}

Result<std::string> StateRequests::GetPrivate(const std::string& collection, ByteView key) {
  GRAPEVINE_TRY(BeginRead(collection));
  GRAPEVINE_TRY(collections_.CheckExists(collection));
  GRAPEVINE_TRY(CheckFits(key));
  auto value = simulation_->GetPrivate(caller_.chaincode, collection, key);
  if (!value && value.error().code == ErrorCode::kUnavailable) {
    const auto hashed = simulation_->state().KeyOf(caller_.chaincode, collection, crypto::Sha256(key).view());
    if (hashed && *hashed) {
      const state::Version version{(*hashed)->block, (*hashed)->transaction};
      missed_set_ = {.chaincode = caller_.chaincode, .collection = collection, .first = version, .last = version};
    }
  }
  if (!value) return std::unexpected(value.error());
  if (!has_couchdb()) return std::move(*value).value_or("");
  auto stored = simulation_->GetPrivateHash(caller_.chaincode, collection, key);  // its version
  if (!stored) return std::unexpected(stored.error());
  if (*stored) (*stored)->value = std::move(*value).value_or("");
  return forms_.Read(simulation_->state(), collection, key, std::move(*stored));
}

Result<std::string> StateRequests::GetMultiple(const protos::GetStateMultiple& request) {
  protos::GetStateMultipleResult result;
  std::size_t bytes = 0;
  for (const std::string& key : request.keys()) {
    GRAPEVINE_ASSIGN(auto&& value, Get(request.collection(), key));
    bytes += value.size();
    if (bytes > max_answer_bytes_) return AnswerTooLarge(max_answer_bytes_);
    result.add_values(std::move(value));
  }
  return result.SerializeAsString();
}

Result<std::string> StateRequests::GetHash(const protos::GetState& request) {
  GRAPEVINE_TRY(RefuseInInit(caller_.is_init));
  GRAPEVINE_TRY(collections_.CheckExists(request.collection()));
  GRAPEVINE_ASSIGN(auto&& hash, simulation_->GetPrivateHash(caller_.chaincode, request.collection(), request.key()));
  return ContentOf(std::move(hash));
}

Result<std::string> StateRequests::GetMetadata(const protos::GetStateMetadata& request) {
  GRAPEVINE_TRY(CheckMetadata());
  Result<std::optional<state::StoredValue>> value;
  if (request.collection().empty()) {
    GRAPEVINE_TRY(CheckFits(request.key()));
    value = simulation_->Get(caller_.chaincode, request.key());
    if (value && has_couchdb()) {  // a Fabric peer reads the value, too, and keeps it in its cache
      GRAPEVINE_TRY(forms_.Read(simulation_->state(), {}, request.key(), *value));
    }
  } else {
    GRAPEVINE_TRY(BeginRead(request.collection()));
    GRAPEVINE_TRY(collections_.CheckExists(request.collection()));
    value = simulation_->GetPrivateHash(caller_.chaincode, request.collection(), request.key());
  }
  if (!value) return std::unexpected(value.error());
  protos::StateMetadataResult result;
  if (*value) {
    for (auto& [name, content] : MetadataEntries((*value)->metadata)) {
      protos::StateMetadata& entry = *result.add_entries();
      entry.set_metakey(name);
      entry.set_value(content);
    }
  }
  return result.SerializeAsString();
}

Result<void> StateRequests::BeginPrivateQuery(const std::string& collection) {
  Result<void> begun = BeginRead(collection);
  if (begun) begun = simulation_->BeginPrivateQuery();
  if (begun) begun = collections_.CheckExists(collection);
  if (!begun) return begun;
  const std::string client = caller_.signers.empty() ? "" : caller_.signers.front()->msp_id();
  return simulation_->state().CheckPrivateQuery(caller_.chaincode, collection, client);
}

Result<QueryAnswer> StateRequests::GetRange(const protos::GetStateByRange& request) {
  GRAPEVINE_ASSIGN(const auto& page, Parse<protos::QueryMetadata>(request.metadata()));
  if (!request.collection().empty()) {
    GRAPEVINE_TRY(BeginPrivateQuery(request.collection()));
    return queries_.Open(PrivateRangeOf(simulation_->state(), database_, caller_.chaincode, request.collection(),
                                        request.start_key(), request.end_key(), queries_.RowsNeeded()));
  }
  if (page.page_size() == 0 && page.bookmark().empty()) {
    return queries_.Open(RangeOf(*simulation_, database_, caller_.chaincode, request.start_key(), request.end_key()));
  }
  GRAPEVINE_TRY(simulation_->BeginPage());
  const std::string& start = page.bookmark().empty() ? request.start_key() : page.bookmark();
  return queries_.OpenPage(
      RangeOf(*simulation_, database_, caller_.chaincode, start, request.end_key(), page.page_size()),
      page.page_size());
}

std::span<const query::Index> StateRequests::IndexesOf(const std::string& collection) const {
  if (caller_.indexes == nullptr) return {};
  const auto found = caller_.indexes->find(collection);
  return found == caller_.indexes->end() ? std::span<const query::Index>() : found->second;
}

// Queries that the database does not have count all the same.
Result<QueryAnswer> StateRequests::GetQueryResult(const protos::GetQueryResult& request,
                                                  const std::shared_ptr<QueryReport>& report) {
  GRAPEVINE_ASSIGN(const auto& page, Parse<protos::QueryMetadata>(request.metadata()));
  const bool is_private = !request.collection().empty();
  const bool is_paged = !is_private && (page.page_size() != 0 || !page.bookmark().empty());
  if (is_private) {
    GRAPEVINE_TRY(BeginPrivateQuery(request.collection()));
  } else if (is_paged) {
    GRAPEVINE_TRY(simulation_->BeginPage());
  }
  if (!has_couchdb()) {
    return Fail(ErrorCode::kDenied, "ExecuteQuery{} not supported for leveldb", is_paged ? "WithMetadata" : "");
  }
  has_searched_ = true;
  auto rows = RichQueryOf(*simulation_,
                          {.chaincode = caller_.chaincode,
                           .collection = request.collection(),
                           .text = request.query(),
                           .bookmark = is_paged ? page.bookmark() : std::string(),
                           .indexes = IndexesOf(request.collection()),
                           .report = report},
                          queries_.RowsNeeded(is_paged ? page.page_size() : 0));
  if (!rows) return std::unexpected(rows.error());
  return is_paged ? queries_.OpenPage(std::move(*rows), page.page_size()) : queries_.Open(std::move(*rows));
}

Result<QueryAnswer> StateRequests::GetHistory(const protos::GetHistoryForKey& request) {
  GRAPEVINE_TRY(CheckHistoryEnabled(answers_history_));
  return queries_.Open(HistoryOf(simulation_->state(), caller_.chaincode, request.key(), queries_.RowsNeeded(),
                                 accepts_short_histories_));
}

// ---- Writing

Result<void> StateRequests::CheckFits(ByteView key, ByteView value) const {
  if (!has_couchdb()) return {};
  return state::CheckCouchDb(key, value);
}

Result<void> StateRequests::Put(ByteView collection, ByteView key, ByteView value) {
  GRAPEVINE_TRY(CheckFits(key, value));
  if (collection.empty()) return simulation_->Put(caller_.chaincode, key, value);
  GRAPEVINE_TRY(BeginWrite(std::string(collection)));
  if (value.empty()) forms_.NoteDeletion(collection, key);
  return simulation_->PutPrivate(caller_.chaincode, collection, key, value);
}

Result<void> StateRequests::Purge(const protos::DelState& request) {
  if (!caller_.config->application_capabilities().contains("V2_5")) {
    return Fail(ErrorCode::kDenied,
                "purge private data is not enabled, channel application capability of V2_5 or later is required");
  }
  if (request.collection().empty()) return Fail(ErrorCode::kInvalid, "only applicable for private data");
  GRAPEVINE_TRY(CheckFits(request.key()));
  GRAPEVINE_TRY(BeginWrite(request.collection()));
  forms_.NoteDeletion(request.collection(), request.key());
  return simulation_->PurgePrivate(caller_.chaincode, request.collection(), request.key());
}

Result<void> StateRequests::PutMetadata(const protos::PutStateMetadata& request) {
  GRAPEVINE_TRY(CheckMetadata());
  if (!request.has_metadata()) return Fail(ErrorCode::kInvalid, "panic during execution");  // Fabric's text
  GRAPEVINE_TRY(CheckFits(request.key()));
  const std::string& name = request.metadata().metakey();
  const std::string& value = request.metadata().value();
  forms_.NotePolicy(simulation_->state(), request.collection(), request.key());
  if (request.collection().empty()) return simulation_->PutMetadata(caller_.chaincode, request.key(), name, value);
  GRAPEVINE_TRY(BeginWrite(request.collection()));
  return simulation_->PutPrivateMetadata(caller_.chaincode, request.collection(), request.key(), name, value);
}

// Up to the first error; what came before it stays.
Result<std::string> StateRequests::WriteBatch(const protos::WriteBatchState& batch) {
  for (const protos::WriteBatchState::Record& record : batch.rec()) {
    GRAPEVINE_TRY(WriteOne(record));
  }
  return std::string();
}

Result<void> StateRequests::WriteOne(const protos::WriteBatchState::Record& record) {
  // Fields of the request that the record stands for.
  const auto about = [&](auto request) {
    request.set_key(record.key());
    request.set_collection(record.collection());
    return request;
  };
  switch (record.type()) {
    case Message::PUT_STATE:
      return Put(record.collection(), record.key(), record.value());
    case Message::DEL_STATE:
      return Put(record.collection(), record.key(), {});
    case Message::PURGE_PRIVATE_DATA:
      return Purge(about(protos::DelState()));
    case Message::PUT_STATE_METADATA: {
      protos::PutStateMetadata metadata = about(protos::PutStateMetadata());
      *metadata.mutable_metadata() = record.metadata();
      return PutMetadata(metadata);
    }
    default:
      return Fail(ErrorCode::kInvalid, "unknown operation type");
  }
}

}  // namespace grapevine::endorsement
