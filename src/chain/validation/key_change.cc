#include "validation/key_change.h"

#include "state/written_value.h"
#include "validation/transaction_outline.h"
#include "wire/field_reader.h"

namespace grapevine::validation {
namespace {

// The field numbers of common.ChannelHeader and google.protobuf.Timestamp. The protobuf library is not used, because it
// does not read all headers of valid transactions.
constexpr std::uint32_t kTimestampField = 3;
constexpr std::uint32_t kSecondsField = 1;
constexpr std::uint32_t kNanosecondsField = 2;

void ReadTime(base::ByteView channel_header, KeyChange& change) {
  wire::FieldReader header(channel_header);
  while (header.Next()) {
    if (!header.field().IsBytes(kTimestampField)) continue;
    change.seconds = change.seconds.value_or(0);
    wire::FieldReader time(header.field().bytes);
    while (time.Next()) {
      const wire::Field& field = time.field();
      if (field.IsVarint(kSecondsField)) change.seconds = static_cast<std::int64_t>(field.integer);
      if (field.IsVarint(kNanosecondsField)) change.nanoseconds = static_cast<std::int32_t>(field.integer);
    }
  }
}

}  // namespace

KeyChange FindKeyChange(base::ByteView transaction, base::ByteView chaincode, base::ByteView key,
                        const state::Version& version) {
  const TransactionOutline parsed = ReadOutline(transaction);
  KeyChange change{.version = version, .transaction_id = std::string(parsed.id), .seconds = {}, .value = {}};
  ReadTime(parsed.channel_header, change);
  const base::ByteView value = state::FindWrittenValue(parsed.results, chaincode, key);
  if (!value.empty()) change.value = std::string(value);
  return change;
}

}  // namespace grapevine::validation
