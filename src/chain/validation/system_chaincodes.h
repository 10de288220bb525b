// The names that chaincodes can have, and those under which peers themselves answer.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/bytes.h"

namespace grapevine::validation {

// This peer answers for the state of all chaincodes under this name. No chaincode can have it.
inline constexpr char kStateChaincode[] = "_state";

enum class AnsweredBy : std::uint8_t {
  kNoPeer,     // the name is that of a plugin, or of an application's chaincode
  kEveryPeer,  // each one says as much as it knows
  kThisPeer,   // Fabric's peers lack it, at least in some releases
};

struct SystemName {
  base::ByteView name;
  AnsweredBy answered_by = AnsweredBy::kNoPeer;
  bool is_reserved = false;  // Fabric 1 had it: no definition may take it, and that version's rules treat it specially
};

inline constexpr std::array kSystemNames = {
    SystemName{"qscc", AnsweredBy::kEveryPeer, true},
    SystemName{"cscc", AnsweredBy::kEveryPeer, true},
    SystemName{"_lifecycle", AnsweredBy::kEveryPeer, false},
    SystemName{"lscc", AnsweredBy::kThisPeer, true},
    SystemName{kStateChaincode, AnsweredBy::kThisPeer, false},
    SystemName{"escc", AnsweredBy::kNoPeer, true},
    SystemName{"vscc", AnsweredBy::kNoPeer, true},
};

// Says whether Fabric allows the name for a chaincode: letters and digits, with single - or _ between them.
constexpr bool IsChaincodeName(base::ByteView name) {
  bool is_in_part = false;
  for (const char c : name) {
    const bool is_alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (!is_alphanumeric && (!is_in_part || (c != '-' && c != '_'))) return false;
    is_in_part = is_alphanumeric;
  }
  return is_in_part;
}

// Returns the default values for the chaincode of an application.
inline SystemName FindSystemName(base::ByteView name) {
  const auto* const found = std::ranges::find(kSystemNames, name, &SystemName::name);
  return found == kSystemNames.end() ? SystemName() : *found;
}

}  // namespace grapevine::validation
