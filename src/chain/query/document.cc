#include "query/document.h"

#include <string>
#include <utility>

#include "base/base64.h"
#include "ledger/block_index.h"
#include "query/field.h"
#include "wire/field_writer.h"

namespace grapevine::query {

Document::Document(base::ByteView key, base::ByteView value) {
  auto parsed = ParseStored(value);
  is_json = parsed.has_value();
  if (is_json) {
    content = std::move(*parsed);
  } else {
    const Value::Object attachment = {
        {"content_type", {std::string("application/octet-stream")}},
        {"length", {Number{.value = static_cast<double>(value.size()), .is_integer = true}}},
        {"stub", {true}}};
    content = Value{Value::Object()};
    SetField(content, {std::string(kAttachmentsField), "valueBytes"}, Value{attachment});
  }
  SetField(content, {std::string(kIdField)}, Value{std::string(key)});
}

void Document::AddVersion(const state::Version& version, base::ByteView metadata) {
  std::string height;
  ledger::AppendOrderPreserving(height, version.block);
  ledger::AppendOrderPreserving(height, version.transaction);
  const std::string message = wire::FieldWriter().Bytes(1, height).Bytes(2, metadata).Take();
  SetField(content, {std::string(kVersionField)}, Value{base::EncodePaddedBase64(message)});
  SetField(content, {std::string(kRevisionField)}, Value{"1-" + std::string(32, '0')});
}

}  // namespace grapevine::query
