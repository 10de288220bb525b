#include "rpc/status_size.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "rpc/status_mapping.h"

namespace grapevine::rpc {

using base::ByteView;
using base::Status;

namespace {

// A detail is left out before the texts get shorter than this.
constexpr std::size_t kShortestStatusText = 256;
constexpr ByteView kErrorDetailType = "type.googleapis.com/gateway.ErrorDetail";

// These are protobuf's keys of the fields: eight times the number, plus 2 for a field with a length.
constexpr char kStatusCodeKey = 0x08;
constexpr char kStatusMessageKey = 0x12;
constexpr char kStatusDetailKey = 0x1a;
constexpr char kAnyTypeKey = 0x0a;
constexpr char kAnyValueKey = 0x12;
constexpr char kDetailMessageKey = 0x1a;

struct StatusField {
  char key;
  ByteView content;  // empty for a number
};

std::optional<std::uint64_t> TakeStatusVarint(ByteView& input) {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 64 && !input.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(input.front());
    input.remove_prefix(1);
    value |= std::uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return value;
  }
  return std::nullopt;
}

// The messages in a status have only numbers and fields with a length. Returns no field if there is anything else.
std::vector<StatusField> SplitStatusFields(ByteView message) {
  std::vector<StatusField> fields;
  while (!message.empty()) {
    const auto key = static_cast<unsigned char>(message.front());
    message.remove_prefix(1);
    const auto number = TakeStatusVarint(message);
    if (!number || key >= 0x80 || (key % 8 != 0 && key % 8 != 2)) return {};
    const std::uint64_t length = key % 8 == 2 ? *number : 0;
    if (length > message.size()) return {};
    fields.push_back({static_cast<char>(key), message.substr(0, length)});
    message.remove_prefix(length);
  }
  return fields;
}

std::string EncodeStatusField(char key, ByteView content) {
  std::string field(1, key);
  std::size_t length = content.size();
  for (; length >= 0x80; length >>= 7) field += static_cast<char>(length | 0x80);
  field += static_cast<char>(length);
  return field.append(content);
}

std::string ShortenStatusText(ByteView text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return std::string(text);
  std::string note = fmt::format("... (shortened from {} bytes)", text.size());
  if (note.size() > max_bytes) note.clear();
  std::size_t kept = max_bytes - note.size();
  const auto continues_character = [&] { return (static_cast<unsigned char>(text[kept]) & 0xc0U) == 0x80; };
  for (int steps = 0; steps < 3 && kept > 0 && continues_character(); ++steps) --kept;
  return std::string(text.substr(0, kept)) + note;
}

// Returns the field of google.rpc.Status for a google.protobuf.Any.
std::string ShortenStatusDetail(ByteView any, std::size_t max_text_bytes) {
  const auto parts = SplitStatusFields(any);
  const bool is_known = parts.size() == 2 && parts[0].key == kAnyTypeKey && parts[0].content == kErrorDetailType &&
                        parts[1].key == kAnyValueKey;
  if (!is_known) return EncodeStatusField(kStatusDetailKey, any);
  std::string detail;
  for (const auto& [key, content] : SplitStatusFields(parts[1].content)) {
    if (key == kDetailMessageKey) {
      detail += EncodeStatusField(key, ShortenStatusText(content, max_text_bytes));
    } else if (!content.empty()) {
      detail += EncodeStatusField(key, content);
    }
  }
  return EncodeStatusField(kStatusDetailKey,
                           EncodeStatusField(kAnyTypeKey, kErrorDetailType) + EncodeStatusField(kAnyValueKey, detail));
}

// Clients in Go take the message from the details, and others from its own header field, so both get the same.
Status WithShortTexts(const Status& status, const std::vector<ByteView>& details, std::size_t max_text_bytes) {
  Status shortened{.code = status.code, .message = ShortenStatusText(status.message, max_text_bytes), .details = {}};
  if (details.empty()) return shortened;
  shortened.details = {kStatusCodeKey, static_cast<char>(status.code)};
  shortened.details += EncodeStatusField(kStatusMessageKey, shortened.message);
  for (const ByteView any : details) shortened.details += ShortenStatusDetail(any, max_text_bytes);
  return shortened;
}

std::size_t Base64Bytes(std::size_t bytes) { return (bytes * 4 + 2) / 3; }

// Returns the details that fit with the shortest texts. Earlier ones are preferred.
std::vector<ByteView> ChooseStatusDetails(const Status& status, std::size_t max_bytes) {
  std::vector<ByteView> chosen;
  std::size_t bytes = HeaderBytesOf(WithShortTexts(status, {ByteView()}, kShortestStatusText));
  for (const auto& [key, any] : SplitStatusFields(status.details)) {
    if (key != kStatusDetailKey) continue;
    const std::size_t more = Base64Bytes(ShortenStatusDetail(any, kShortestStatusText).size());
    if (bytes + more > max_bytes) continue;
    bytes += more;
    chosen.push_back(any);
  }
  return chosen;
}

}  // namespace

std::size_t HeaderBytesOf(const Status& status) {
  constexpr std::size_t kOverhead = 32;  // of each field: RFC 9113, 6.5.2
  constexpr std::size_t kCodeDigits = 2;
  std::size_t bytes = kOverhead + ByteView("grpc-status").size() + kCodeDigits;
  if (!status.message.empty()) {
    bytes += kOverhead + ByteView("grpc-message").size() + EncodeStatusMessage(status.message).size();
  }
  if (!status.details.empty()) {
    bytes += kOverhead + ByteView("grpc-status-details-bin").size() + Base64Bytes(status.details.size());
  }
  return bytes;
}

Status Shorten(const Status& status, std::size_t max_bytes) {
  if (status.message.size() <= max_bytes && HeaderBytesOf(status) <= max_bytes) return status;
  const std::vector<ByteView> details = ChooseStatusDetails(status, max_bytes);
  // This searches the longest texts that fit. A little less is good enough, and saves most of the steps.
  constexpr std::size_t kPrecision = 16;
  std::size_t fits = details.empty() ? 0 : kShortestStatusText;
  for (std::size_t too_long = max_bytes; too_long > fits + fits / kPrecision + 1;) {
    const std::size_t middle = fits + (too_long - fits) / 2;
    (HeaderBytesOf(WithShortTexts(status, details, middle)) <= max_bytes ? fits : too_long) = middle;
  }
  return WithShortTexts(status, details, fits);
}

}  // namespace grapevine::rpc
