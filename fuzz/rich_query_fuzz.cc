// Queries of chaincodes and the values that they look at: two texts with a line feed between them.
#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "query/advice.h"
#include "query/find.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace grapevine;
  const base::ByteView bytes(reinterpret_cast<const char*>(data), size);
  const std::size_t end = std::min(bytes.find('\n'), size);
  const base::ByteView value = bytes.substr(std::min(end + 1, size));
  (void)query::ReadBookmark(value);
  if (const auto read = query::ParseStored(value); read && !query::ParseStored(query::Write(*read))) __builtin_trap();
  const auto find = query::Find::Parse(bytes.substr(0, end), "");
  if (!find) {
    (void)query::LocateMistake(bytes.substr(0, end), find.error().message);
    return 0;
  }
  if (const auto index = query::SuggestIndex(*find); !index.empty() && !query::ParseAsked(index)) __builtin_trap();
  const query::Document document("key", value);
  if (!find->selector().Matches(document.content, find->collator()).value_or(false)) return 0;
  (void)find->Extract(document, value);
  if (const auto place = find->PlaceOf("key", document)) {
    if (!query::ReadBookmark(query::WriteBookmark(*place))) __builtin_trap();
  }
  return 0;
}
