#include "couchdb/answers/stub.h"

#include <algorithm>

#include "common/policies.pb.h"
#include "ledger/varint.h"
#include "msp/msp_principal.pb.h"
#include "wire/decode.h"

namespace grapevine::couchdb_answers {

using Message = protos::ChaincodeMessage;

namespace {

std::string MetadataOf(const Page& page) {
  protos::QueryMetadata metadata;
  metadata.set_page_size(page.size);
  metadata.set_bookmark(page.bookmark);
  return metadata.SerializeAsString();
}

std::string RangeRequest(const std::string& start, const std::string& end, const Page& page,
                         const std::string& collection) {
  protos::GetStateByRange request;
  request.set_start_key(start);
  request.set_end_key(end);
  request.set_collection(collection);
  request.set_metadata(MetadataOf(page));
  return request.SerializeAsString();
}

}  // namespace

std::string CompositeKey(const std::vector<std::string>& parts) {
  std::string key(1, '\0');
  for (const std::string& part : parts) key += part + '\0';
  return key;
}

std::string Stub::Get(const std::string& key, const std::string& collection) {
  protos::GetState request;
  request.set_key(key);
  request.set_collection(collection);
  return ask_(Message::GET_STATE, request.SerializeAsString());
}

std::vector<std::string> Stub::GetMultiple(const std::vector<std::string>& keys) {
  protos::GetStateMultiple request;
  for (const std::string& key : keys) request.add_keys(key);
  const std::string answer = ask_(Message::GET_STATE_MULTIPLE, request.SerializeAsString());
  const auto result = wire::Decode<protos::GetStateMultipleResult>(answer).value();
  return {result.values().begin(), result.values().end()};
}

void Stub::Put(const std::string& key, const std::string& value, const std::string& collection) {
  if (key.empty()) throw ChaincodeError("key must not be an empty string");
  protos::PutState request;
  request.set_key(key);
  request.set_value(value);
  request.set_collection(collection);
  ask_(Message::PUT_STATE, request.SerializeAsString());
}

void Stub::Delete(const std::string& key, const std::string& collection) {
  protos::DelState request;
  request.set_key(key);
  request.set_collection(collection);
  ask_(Message::DEL_STATE, request.SerializeAsString());
}

void Stub::SetPolicy(const std::string& key, std::vector<std::string> organizations) {
  std::ranges::sort(organizations);
  ::common::SignaturePolicyEnvelope policy;
  auto& all = *policy.mutable_rule()->mutable_n_out_of();
  for (const std::string& organization : organizations) {
    ::common::MSPRole peer;
    peer.set_msp_identifier(organization);
    peer.set_role(::common::MSPRole::PEER);
    all.add_rules()->set_signed_by(policy.identities_size());
    policy.add_identities()->set_principal(peer.SerializeAsString());
  }
  all.set_n(all.rules_size());
  protos::PutStateMetadata request;
  request.set_key(key);
  request.mutable_metadata()->set_metakey("VALIDATION_PARAMETER");
  request.mutable_metadata()->set_value(policy.SerializeAsString());
  ask_(Message::PUT_STATE_METADATA, request.SerializeAsString());
}

Rows Stub::Range(const std::string& start, const std::string& end, const Page& page, const std::string& collection) {
  for (const std::string& key : {start, end}) {
    if (!key.starts_with('\0')) continue;
    throw ChaincodeError("first character of the key [" + key + "] contains a null character which is not allowed");
  }
  // An open range begins behind the composite keys.
  return FetchRows(Message::GET_STATE_BY_RANGE, RangeRequest(start.empty() ? "\x01" : start, end, page, collection));
}

Rows Stub::CompositeRange(const std::vector<std::string>& parts, const Page& page) {
  const std::string start = CompositeKey(parts);
  return FetchRows(Message::GET_STATE_BY_RANGE, RangeRequest(start, start + "\U0010ffff", page, {}));
}

Rows Stub::Query(const std::string& query, const Page& page, const std::string& collection) {
  protos::GetQueryResult request;
  request.set_query(query);
  request.set_collection(collection);
  request.set_metadata(MetadataOf(page));
  return FetchRows(Message::GET_QUERY_RESULT, request.SerializeAsString());
}

std::vector<HistoryRow> Stub::History(const std::string& key) {
  protos::GetHistoryForKey request;
  request.set_key(key);
  Rows unused;
  std::vector<HistoryRow> rows;
  for (const std::string& row : Fetch(Message::GET_HISTORY_FOR_KEY, request.SerializeAsString(), unused)) {
    rows.push_back({.transaction_id = std::string(ledger::BytesField(row, 1)),
                    .value = std::string(ledger::BytesField(row, 2)),
                    .is_delete = ledger::VarintField(row, 4) != 0});
  }
  return rows;
}

std::vector<std::string> Stub::Fetch(Message::Type type, const std::string& request, Rows& page) {
  std::vector<std::string> contents;
  auto response = wire::Decode<protos::QueryResponse>(ask_(type, request)).value();
  const auto metadata = wire::Decode<protos::QueryResponseMetadata>(response.metadata()).value();
  page.count = metadata.fetched_records_count();
  page.bookmark = metadata.bookmark();
  protos::QueryState query;
  query.set_id(response.id());
  while (true) {
    for (const auto& row : response.results()) contents.push_back(row.content());
    if (!response.has_more()) break;
    response = wire::Decode<protos::QueryResponse>(ask_(Message::QUERY_STATE_NEXT, query.SerializeAsString())).value();
  }
  ask_(Message::QUERY_STATE_CLOSE, query.SerializeAsString());
  return contents;
}

Rows Stub::FetchRows(Message::Type type, const std::string& request) {
  Rows rows;
  for (const std::string& row : Fetch(type, request, rows)) {
    rows.rows.push_back({.name_space = std::string(ledger::BytesField(row, 1)),
                         .key = std::string(ledger::BytesField(row, 2)),
                         .value = std::string(ledger::BytesField(row, 3))});
  }
  return rows;
}

}  // namespace grapevine::couchdb_answers
