// Encodes private data as a state response carries it.
#pragma once

#include <string>

#include "wire/field_writer.h"

namespace grapevine::fuzz {

// Returns a gossip.PvtDataPayload with one set of a block's first transaction.
inline base::Bytes CarriedSet(base::ByteView chaincode, base::ByteView collection, base::ByteView rwset) {
  const auto name = [](base::ByteView text) { return wire::FieldWriter().Bytes(1, text).Take(); };
  return base::Bytes(
      wire::NestedWriter(rwset).Within(2, name(collection)).Within(2, name(chaincode)).Within(2).Within(2).Take());
}

}  // namespace grapevine::fuzz
