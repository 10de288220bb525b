#include "cli/peer/go_format.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cctype>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/characters.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {
namespace {

using google::protobuf::FieldDescriptor;
using nlohmann::ordered_json;

// Turns n_out_of into NOutOf.
std::string GoName(std::string_view name) {
  std::string capitalised;
  bool begins_word = true;
  for (const char letter : name) {
    if (letter != '_') capitalised += begins_word ? static_cast<char>(std::toupper(letter)) : letter;
    begins_word = letter == '_';
  }
  return capitalised;
}

ordered_json GoBytes(const FieldDescriptor& field, const std::string& bytes) {
  // Fabric's messages have a message where ours keep its bytes.
  protos::CollectionConfigPackage collections;
  if (field.name() == "collections" && collections.ParseFromString(bytes)) return GoStruct(collections);
  return base::EncodePaddedBase64(bytes);
}

ordered_json GoValue(const google::protobuf::Message& message, const FieldDescriptor& field) {
  const google::protobuf::Reflection& read = *message.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return GoStruct(read.GetMessage(message, &field));
    case FieldDescriptor::CPPTYPE_STRING:
      if (field.type() == FieldDescriptor::TYPE_BYTES) return GoBytes(field, read.GetString(message, &field));
      return read.GetString(message, &field);
    case FieldDescriptor::CPPTYPE_BOOL:
      return read.GetBool(message, &field);
    case FieldDescriptor::CPPTYPE_ENUM:
      return read.GetEnumValue(message, &field);
    case FieldDescriptor::CPPTYPE_INT32:
      return read.GetInt32(message, &field);
    case FieldDescriptor::CPPTYPE_INT64:
      return read.GetInt64(message, &field);
    case FieldDescriptor::CPPTYPE_UINT64:
      return read.GetUInt64(message, &field);
    default:  // the lifecycle's messages have no other types
      return nullptr;
  }
}

// The lifecycle's lists hold messages or strings, and its maps have strings as keys.
ordered_json GoElements(const google::protobuf::Message& message, const FieldDescriptor& field) {
  const google::protobuf::Reflection& read = *message.GetReflection();
  ordered_json list;
  std::map<std::string, ordered_json> sorted;
  for (int i = 0; i < read.FieldSize(message, &field); ++i) {
    if (field.is_map()) {
      const google::protobuf::Message& entry = read.GetRepeatedMessage(message, &field, i);
      sorted[entry.GetReflection()->GetString(entry, field.message_type()->map_key())] =
          GoValue(entry, *field.message_type()->map_value());
    } else if (field.message_type() != nullptr) {
      list.push_back(GoStruct(read.GetRepeatedMessage(message, &field, i)));
    } else {
      list.push_back(read.GetRepeatedString(message, &field, i));
    }
  }
  return field.is_map() ? ordered_json(sorted) : list;
}

std::string GoQuoted(std::string_view text) {
  constexpr std::string_view kEscaped = "\"\\\n\r\t";
  constexpr std::string_view kEscapes = "\"\\nrt";
  std::string quoted = "\"";
  while (!text.empty()) {
    const std::string_view before = text;
    const auto character = base::TakeCharacter(text);
    if (const std::size_t place = kEscaped.find(before[0]); place != std::string_view::npos) {
      quoted += {'\\', kEscapes[place]};
    } else if (!character || *character < U' ' || *character == 0x7f) {
      quoted += fmt::format("\\x{:02x}", static_cast<unsigned char>(before[0]));
    } else if (*character >= 0x80 && *character < 0xa0) {
      quoted += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(*character));
    } else {
      quoted += before.substr(0, before.size() - text.size());
    }
  }
  return quoted + '"';
}

}  // namespace

ordered_json GoStruct(const google::protobuf::Message& message) {
  const google::protobuf::Reflection& read = *message.GetReflection();
  ordered_json object = ordered_json::object();
  for (int i = 0; i < message.GetDescriptor()->field_count(); ++i) {
    const FieldDescriptor& field = *message.GetDescriptor()->field(i);
    if (const auto* oneof = field.real_containing_oneof()) {
      ordered_json& choice = object[GoName(oneof->name())];
      if (read.HasField(message, &field)) choice[GoName(field.name())] = GoValue(message, field);
    } else if (field.is_repeated() || !field.has_presence() || read.HasField(message, &field)) {
      ordered_json value = field.is_repeated() ? GoElements(message, field) : GoValue(message, field);
      if (!value.empty() && value != "") object[field.name()] = std::move(value);
    }
  }
  return object;
}

std::string GoJson(const ordered_json& value, bool is_indented) {
  std::string text = value.dump(is_indented ? 1 : -1, '\t', false, ordered_json::error_handler_t::replace);
  using Escape = std::pair<std::string_view, std::string_view>;
  for (const auto& [character, escape] : {Escape{"<", "\\u003c"}, Escape{">", "\\u003e"}, Escape{"&", "\\u0026"}}) {
    for (std::size_t at = text.find(character); at != std::string::npos; at = text.find(character, at)) {
      text.replace(at, character.size(), escape);
    }
  }
  return text;
}

std::string GoText(const protos::Response& response) {
  std::vector<std::string> fields;
  if (response.status() != 0) fields.push_back(fmt::format("status:{}", response.status()));
  if (!response.message().empty()) fields.push_back("message:" + GoQuoted(response.message()));
  if (!response.payload().empty()) fields.push_back("payload:" + GoQuoted(response.payload()));
  return fmt::format("{}", fmt::join(fields, " "));
}

std::string GoText(const base::Status& status) {
  const bool is_cancelled = status.code == base::StatusCode::kCancelled;
  return fmt::format("rpc error: code = {} desc = {}",
                     is_cancelled ? "Canceled" : GoName(base::ToLower(base::ToString(status.code))), status.message);
}

}  // namespace grapevine::tools
