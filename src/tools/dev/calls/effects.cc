#include "dev/calls/effects.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "client/decoding/transaction_decoder.h"
#include "dev/calls/shown_text.h"
#include "wire/field_reader.h"

namespace grapevine::tools {

using base::ByteView;
using chaincode::Message;

namespace {

using AccessKind = LedgerAccess::Kind;

constexpr std::size_t kShownPlaceBytes = 100;

// The field numbers in this file are those of chaincode_shim.proto. Reading them in place copies no value.
wire::Field LastField(ByteView message, std::uint32_t number) {
  wire::Field last;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().number == number) last = reader.field();
  }
  return last;
}

ByteView LastBytes(ByteView message, std::uint32_t number) { return LastField(message, number).bytes; }

std::vector<ByteView> AllBytes(ByteView message, std::uint32_t number) {
  std::vector<ByteView> all;
  for (wire::FieldReader reader(message); reader.Next();) {
    if (reader.field().IsBytes(number)) all.push_back(reader.field().bytes);
  }
  return all;
}

class EffectsReader {
 public:
  void Add(const endorsement::Exchange& exchange) {
    const auto& answer = exchange.answer;
    common_ = {.chaincode = exchange.chaincode,
               .error = answer && !*answer ? ByteView(answer->error().message) : ByteView(),
               .is_answered = answer.has_value(),
               .request = requests_++};
    Add(exchange.request.type(), exchange.request.payload(), answer && *answer ? ByteView(**answer) : ByteView());
  }

  Effects Take() { return std::move(effects_); }

 private:
  void Add(Message::Type type, ByteView request, ByteView answer) {
    const ByteView first = LastBytes(request, 1);
    const ByteView second = LastBytes(request, 2);
    switch (type) {
      case Message::GET_STATE:
        return Read(AccessKind::kKey, second, first, answer);
      case Message::GET_PRIVATE_DATA_HASH:
        return Read(AccessKind::kHash, second, first, answer);
      case Message::GET_STATE_METADATA:
        return Read(AccessKind::kPolicy, second, first, LastBytes(LastBytes(answer, 1), 2));
      case Message::GET_STATE_MULTIPLE:
        return ReadEach(second, AllBytes(request, 1), AllBytes(answer, 1));
      case Message::GET_STATE_BY_RANGE:
        Read(AccessKind::kRange, LastBytes(request, 3), first, second);
        return OpenQuery(answer);
      case Message::GET_QUERY_RESULT:
        Read(AccessKind::kRichQuery, second, first, {});
        return OpenQuery(answer);
      case Message::GET_HISTORY_FOR_KEY:
        Read(AccessKind::kHistory, {}, first, {});
        return OpenQuery(answer);
      case Message::QUERY_STATE_NEXT:
        if (const auto query = queries_.find({common_.chaincode, first}); query != queries_.end())
          AddRows(query->second, answer);
        return;
      case Message::INVOKE_CHAINCODE:
        return Read(AccessKind::kCall, {}, LastBytes(second, 2), FunctionIn(LastBytes(request, 3)));
      case Message::DEL_STATE:
      case Message::PURGE_PRIVATE_DATA:
        return Write(type, second, request);
      case Message::PUT_STATE:
      case Message::PUT_STATE_METADATA:
        return Write(type, LastBytes(request, 3), request);
      case Message::WRITE_BATCH_STATE:
        for (const ByteView record : AllBytes(request, 1)) {
          Write(static_cast<int>(LastField(record, 5).integer), LastBytes(record, 3), record);
        }
        return;
      default:
        return;
    }
  }

  static ByteView FunctionIn(ByteView input) {
    const std::vector<ByteView> arguments = AllBytes(input, 1);
    return arguments.empty() ? ByteView() : arguments.front();
  }

  LedgerAccess Make(AccessKind kind, ByteView collection, ByteView key, ByteView value) const {
    LedgerAccess access = common_;
    access.kind = kind;
    access.collection = collection;
    access.key = key;
    access.value = value;
    return access;
  }

  void Read(AccessKind kind, ByteView collection, ByteView key, ByteView value) {
    effects_.reads.push_back(Make(kind, collection, key, value));
  }

  void ReadEach(ByteView collection, const std::vector<ByteView>& keys, const std::vector<ByteView>& values) {
    for (std::size_t i = 0; i < keys.size(); ++i) {
      Read(AccessKind::kKey, collection, keys[i], i < values.size() ? values[i] : ByteView());
    }
  }

  void OpenQuery(ByteView answer) {
    queries_[{common_.chaincode, LastBytes(answer, 3)}] = effects_.reads.size() - 1;
    AddRows(effects_.reads.size() - 1, answer);
  }

  void AddRows(std::size_t query, ByteView answer) {
    effects_.reads[query].has_more = LastField(answer, 2).integer != 0;
    for (const ByteView row : AllBytes(answer, 1)) {
      ++effects_.reads[query].rows;
      if (effects_.reads[query].kind == AccessKind::kHistory) continue;
      const ByteView content = LastBytes(row, 1);
      if (effects_.reads[query].kind == AccessKind::kRange) effects_.reads[query].keys.push_back(LastBytes(content, 2));
      Read(AccessKind::kKey, effects_.reads[query].collection, LastBytes(content, 2), LastBytes(content, 3));
    }
  }

  // Single requests and the records of a batch have key, value and metadata in the same fields.
  void Write(int type, ByteView collection, ByteView request) {
    LedgerAccess access = Make(AccessKind::kKey, collection, LastBytes(request, 1), {});
    if (type == Message::PUT_STATE) access.value = LastBytes(request, 2);
    if (type == Message::PURGE_PRIVATE_DATA) access.kind = AccessKind::kPurge;
    if (type == Message::PUT_STATE_METADATA) {
      access.kind = AccessKind::kPolicy;
      access.value = LastBytes(LastBytes(request, 4), 2);
    }
    effects_.writes.push_back(access);
  }

  Effects effects_;
  std::size_t requests_ = 0;
  LedgerAccess common_;                                           // what the accesses of the current exchange share
  std::map<std::pair<ByteView, ByteView>, std::size_t> queries_;  // positions among the reads, by chaincode and id
};

// Chaincode libraries begin an open range with \x01, and end that of a partial composite key with the last character.
std::string DescribeKeyRange(ByteView start, ByteView end, std::size_t max_bytes) {
  constexpr ByteView kLastCharacter = "\xf4\x8f\xbf\xbf";
  if (start == "\x01") start = {};
  if (start.empty() && end.empty()) return "all keys";
  if (end.starts_with(start) && end.substr(start.size()) == kLastCharacter) {
    return fmt::format("keys that begin with '{}'", ShownKey(start, max_bytes));
  }
  return fmt::format("range '{}' to '{}'", ShownKey(start, max_bytes), ShownKey(end, max_bytes));
}

}  // namespace

Effects EffectsOf(const endorsement::Execution& execution) {
  EffectsReader reader;
  for (const endorsement::Exchange& exchange : execution.exchanges) reader.Add(exchange);
  return reader.Take();
}

bool IsInRange(const LedgerAccess& write, const LedgerAccess& range) {
  if (write.kind == AccessKind::kPolicy || write.chaincode != range.chaincode || write.collection != range.collection)
    return false;
  if (range.has_more && !range.keys.empty() && write.key > range.keys.back()) return false;
  return write.key >= range.key && (range.value.empty() || write.key < range.value);
}

bool HasRow(const LedgerAccess& range, ByteView key) { return std::ranges::binary_search(range.keys, key); }

std::string DescribeTarget(const LedgerAccess& access, std::size_t max_bytes) {
  std::string key = "'" + ShownKey(access.key, max_bytes) + "'";
  switch (access.kind) {
    case AccessKind::kHash:
      return "hash of " + key;
    case AccessKind::kPolicy:
      return "policy of " + key;
    case AccessKind::kHistory:
      return "history of " + key;
    case AccessKind::kRange:
      return DescribeKeyRange(access.key, access.value, max_bytes);
    case AccessKind::kRichQuery:
      return fmt::format("rich query '{}'", ShownValue(access.key, max_bytes));
    case AccessKind::kCall:
      return fmt::format("chaincode {} with '{}'", key, ShownValue(access.value, max_bytes));
    case AccessKind::kKey:
    case AccessKind::kPurge:
      break;
  }
  return key;
}

std::string DescribePlace(const LedgerAccess& access) {
  std::string place = ShownValue(access.chaincode, kShownPlaceBytes);
  if (!access.collection.empty()) place += ", collection " + ShownValue(access.collection, kShownPlaceBytes);
  return place;
}

std::string DescribeResult(const LedgerAccess& access, bool is_write, std::size_t max_bytes) {
  if (!access.is_answered) return "not answered: the transaction ended first";
  if (!access.error.empty()) return "refused: " + ShownValue(access.error, max_bytes);
  switch (access.kind) {
    case AccessKind::kRange:
    case AccessKind::kRichQuery:
    case AccessKind::kHistory:
      return fmt::format("{} row{}", access.rows, access.rows == 1 ? "" : "s");
    case AccessKind::kCall:
      return "called";
    case AccessKind::kPurge:
      return "purged";
    case AccessKind::kPolicy:
      return access.value.empty() ? "none" : ShownValue(SignaturePolicyText(access.value), max_bytes);
    case AccessKind::kKey:
    case AccessKind::kHash:
      break;
  }
  return !access.value.empty() ? ShownValue(access.value, max_bytes) : is_write ? "deleted" : "not there";
}

std::string DescribeRequest(const Message& request) {
  const endorsement::Execution alone{.exchanges = {{.chaincode = {}, .request = request}}};
  const Effects effects = EffectsOf(alone);
  const std::vector<LedgerAccess>& accesses = effects.writes.empty() ? effects.reads : effects.writes;
  std::string described = Message::Type_Name(request.type());
  if (!accesses.empty()) described += " " + DescribeTarget(accesses.front(), kShownPlaceBytes);
  return described;
}

}  // namespace grapevine::tools
