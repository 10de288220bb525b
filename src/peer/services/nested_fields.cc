#include "services/nested_fields.h"

#include <list>

#include "wire/field_reader.h"

namespace grapevine::services {

std::optional<std::string> Follow(base::ByteView message, std::initializer_list<Step> path) {
  std::list<std::string> merged;  // Only messages that come in several parts are copied.
  for (const Step& step : path) {
    base::ByteView next;
    std::string* parts = nullptr;
    wire::FieldReader reader(message);
    while (reader.Next()) {
      if (!reader.field().IsBytes(step.field)) continue;
      if (!step.is_message || next.empty()) {
        next = reader.field().bytes;
        continue;
      }
      if (parts == nullptr) parts = &merged.emplace_back(next);
      next = parts->append(reader.field().bytes);
    }
    if (reader.malformed()) return std::nullopt;
    message = next;
  }
  return std::string(message);
}

std::optional<std::string> EventOfAction(base::ByteView action) {
  // payload, action, proposal response payload, extension, events.
  return Follow(action, {{2}, {2, true}, {1}, {2}, {2}});
}

}  // namespace grapevine::services
