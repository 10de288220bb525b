// Serialised messages of Fabric's peers compared with our own.
#pragma once

#include <string>

#include "base/bytes.h"

namespace grapevine::endorsement::testing {

// Texts without what is different in each build: Go's protobuf library puts one of two blanks behind "proto:".
std::string NormalText(std::string text);

// A message as text: numbers of fields with their content, {1:{2:'text'}}. `sorted`: the fields of each message.
std::string Describe(base::ByteView bytes, bool sorted = false);

// In words where `actual` begins to differ; empty if it does not. `has_maps`: fields may come in another order.
std::string FindDifference(const std::string& what, base::ByteView expected, base::ByteView actual,
                           bool has_maps = false);

}  // namespace grapevine::endorsement::testing
