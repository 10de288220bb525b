#include "services/queries/direct_query.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "encoding/json_error.h"
#include "endorsement/rich_query.h"
#include "ledger/varint.h"
#include "query/advice.h"
#include "services/queries/state_functions.h"
#include "wire/field_reader.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

std::string TextBehind(const std::string& text, base::ByteView marker) {
  const std::size_t found = text.find(marker);
  return found == std::string::npos ? text : text.substr(found + marker.size());
}

// Replaces the wording that chaincodes get, which is CouchDB's, by the place and the reason.
std::unexpected<base::Error> ExplainWrongQuery(const std::string& text, const base::Error& error) {
  if (error.code != ErrorCode::kInvalid) return std::unexpected(error);
  try {
    if (!json::parse(text).contains("selector")) {
      return Fail(error.code, R"(the query has no "selector"; write it like {{"selector":{{"owner":"Tom"}}}})");
    }
  } catch (const json::exception& mistake) {
    return Fail(error.code, "the query is not JSON: {}", encoding::SplitJsonError(mistake.what()).reason);
  }
  const std::string place = query::LocateMistake(text, error.message);
  return Fail(error.code, "the query is wrong{}: {}", place.empty() ? "" : " at " + place,
              TextBehind(error.message, "Reason:"));
}

// Returns the entries and the bookmark. It looks for one row more than it takes, so that no last page is empty.
Result<json> TakeQueryRows(endorsement::RowSource& rows, const DirectQuery& query, const std::string& resumption,
                           const endorsement::QueryReport& report) {
  json answer = {{"entries", json::array()}};
  for (std::size_t slices = 0, bytes = 0; slices < query.max_slices;) {
    GRAPEVINE_ASSIGN(const auto& is_ready, rows.Prepare());
    if (!is_ready) {
      if (++slices < query.usual_slices || resumption.empty()) continue;
      answer["bookmark"] = resumption;
      return answer;
    }
    const bool is_full = answer["entries"].size() >= query.max_rows || bytes >= query.max_bytes;
    const std::string bookmark = is_full ? rows.Bookmark().value_or("") : "";
    GRAPEVINE_ASSIGN(const auto& row, rows.Next());
    if (row && is_full) answer["bookmark"] = bookmark;
    if (!row || is_full) return answer;
    bytes += row->size();
    // The row is a queryresult.KV.
    AddStateValue(ledger::BytesField(*row, 3),
                  answer["entries"].emplace_back(json{{"key", ledger::BytesField(*row, 2)}}));
  }
  return Fail(ErrorCode::kExhausted,
              "the query was stopped after {} documents, because it has to sort or skip too many rows: {}",
              report.documents_read.load(),
              report.suggested_index.empty() ? "narrow the selector" : "add the index " + report.suggested_index);
}

}  // namespace

Result<json> RunDirectQuery(const committer::StateView& state, const DirectQuery& query) {
  if (query.text.size() > kMaxDirectQueryBytes) {
    return Fail(ErrorCode::kExhausted, "the query has {} bytes, and may have {}", query.text.size(),
                kMaxDirectQueryBytes);
  }
  if (!wire::IsUtf8(query.text)) return Fail(ErrorCode::kInvalid, "the query is not UTF-8");
  GRAPEVINE_ASSIGN(const auto& defined, state.Chaincodes());
  if (std::ranges::count(defined, query.chaincode) == 0) {
    return Fail(ErrorCode::kNotFound, "the channel defines no chaincode {:?}", query.chaincode);
  }
  GRAPEVINE_ASSIGN(auto&& frozen, state.Freeze());
  endorsement::Simulation simulation(std::move(frozen), {});
  simulation.IgnoreReads();
  const auto report = std::make_shared<endorsement::QueryReport>();
  std::string resumption;
  endorsement::RichQuery rich{.chaincode = query.chaincode,
                              .collection = {},
                              .text = query.text,
                              .bookmark = query.bookmark,
                              .report = report,
                              .resumption = &resumption,
                              .skips = query.bookmark.empty()};  // The first part has skipped the rows.
  if (query.indexes != nullptr && query.indexes->contains("")) rich.indexes = query.indexes->at("");
  const auto rows = endorsement::RichQueryOf(simulation, rich, query.max_rows + 1);
  if (!rows) return ExplainWrongQuery(query.text, rows.error());
  auto answer = TakeQueryRows(**rows, query, resumption, *report);
  if (!answer) return answer;
  (*answer)["documentsRead"] = report->documents_read.load();
  (*answer)["scan"] = report->is_scan;
  (*answer)["keepsIndexes"] = query.indexes != nullptr;
  if (!report->index.empty()) (*answer)["index"] = report->index;
  if (!report->suggested_index.empty()) (*answer)["suggestedIndex"] = report->suggested_index;
  if (!report->missing_index.empty()) (*answer)["sortLacksIndex"] = true;
  return answer;
}

}  // namespace grapevine::services
