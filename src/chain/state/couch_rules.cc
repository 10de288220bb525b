#include "state/couch_rules.h"

#include <algorithm>

#include "state/json_object.h"

namespace grapevine::state {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool IsReserved(ByteView member) { return member.starts_with('_') || member == "~version"; }

}  // namespace

Result<void> CheckCouchDb(ByteView key, ByteView value) {
  if (key.empty()) return Fail(ErrorCode::kInvalid, "invalid key. Empty string is not supported as a key by couchdb");
  if (key.starts_with('_')) return Fail(ErrorCode::kInvalid, "invalid key [{}], cannot begin with \"_\"", key);
  const auto members = JsonObjectMembers(value);
  if (!members) return {};
  const auto reserved = std::ranges::find_if(*members, IsReserved);
  // Any other value is stored as an attachment, in which no name is reserved.
  if (reserved == members->end() || !IsStrictJsonObject(value)) return {};
  return Fail(ErrorCode::kInvalid, "field [{}] is not valid for the CouchDB state database", *reserved);
}

bool SuitsCouchDb(const ReadWriteSet& set) {
  const auto suits = [](const KeyWrite& write) { return CheckCouchDb(write.key, write.value).has_value(); };
  return std::ranges::all_of(set.namespaces,
                             [&](const NamespaceSet& part) { return std::ranges::all_of(part.writes, suits); });
}

}  // namespace grapevine::state
