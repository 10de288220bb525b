#include "chaincode/json_members.h"

#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/characters.h"
#include "encoding/decode.h"
#include "encoding/json_error.h"

namespace grapevine::chaincode {
namespace {

// Builds the value from the parser's events. The library's own builder searches all earlier members of an object for
// each new one, so its time grows with the square of their number.
class PackageJsonBuilder final : public nlohmann::json_sax<nlohmann::ordered_json> {
 public:
  using Json = nlohmann::ordered_json;

  base::Result<Json> Take() { return std::move(result_); }

  bool null() override { return Add(nullptr); }
  bool boolean(bool value) override { return Add(value); }
  bool number_integer(number_integer_t value) override { return Add(value); }
  bool number_unsigned(number_unsigned_t value) override { return Add(value); }
  bool number_float(number_float_t value, const string_t& /*text*/) override { return Add(value); }
  bool string(string_t& value) override { return Add(std::move(value)); }
  bool binary(binary_t& value) override { return Add(std::move(value)); }
  bool start_array(std::size_t /*size*/) override { return Begin(); }
  bool start_object(std::size_t /*size*/) override { return Begin(); }

  bool key(string_t& name) override {
    if (depth_ <= kMaxPackageJsonDepth) levels_.back().names.push_back(std::move(name));
    return true;
  }

  bool end_array() override { return Add(End().values); }

  // A repeated name gets the value and the position of its last occurrence that is not null, as FindMember needs them.
  bool end_object() override {
    Level level = End();
    std::map<base::ByteView, std::size_t> kept;  // positions by name
    for (std::size_t i = 0; i < level.names.size(); ++i) {
      if (!level.values[i].is_null() || !kept.contains(level.names[i])) kept[level.names[i]] = i;
    }
    Json::object_t members;
    members.reserve(kept.size());  // Growing would copy the values.
    for (std::size_t i = 0; i < level.names.size(); ++i) {
      if (kept.at(level.names[i]) == i) members.emplace_back(level.names[i], std::move(level.values[i]));
    }
    return Add(std::move(members));
  }

  bool parse_error(std::size_t /*position*/, const std::string& /*token*/, const Json::exception& error) override {
    // The rest of the parser's message quotes the file, which may hold a private key.
    const auto [id, reason, rest] = encoding::SplitJsonError(error.what());
    result_ = reason.contains("unexpected end of input")
                  ? base::Fail(base::ErrorCode::kInvalid, "unexpected end of JSON input")
                  : base::Fail(base::ErrorCode::kInvalid, "{}{}", id, reason);
    return false;
  }

 private:
  // An array or object whose end has not been read yet.
  struct Level {
    std::vector<std::string> names;
    Json::array_t values;
  };

  bool Begin() {
    if (++depth_ <= kMaxPackageJsonDepth) levels_.emplace_back();
    return true;
  }

  Level End() {
    if (depth_-- > kMaxPackageJsonDepth) return {};
    Level level = std::move(levels_.back());
    levels_.pop_back();
    return level;
  }

  bool Add(Json value) {
    if (depth_ == 0) {
      result_.emplace(std::move(value));
    } else if (depth_ <= kMaxPackageJsonDepth) {
      levels_.back().values.push_back(std::move(value));
    }
    return true;
  }

  int depth_ = 0;
  std::vector<Level> levels_;
  base::Result<Json> result_;
};

}  // namespace

std::string DecodeJson(base::ByteView file) {
  const std::string text = encoding::DecodeText(std::string(file));
  std::string valid;
  for (base::ByteView rest = text, before = rest; !rest.empty(); before = rest) {
    valid += base::TakeCharacter(rest) ? before.substr(0, before.size() - rest.size()) : "\ufffd";
  }
  return valid;
}

base::Result<nlohmann::ordered_json> ParsePackageJson(base::ByteView file) {
  PackageJsonBuilder builder;
  nlohmann::ordered_json::sax_parse(DecodeJson(file), &builder);
  return builder.Take();
}

}  // namespace grapevine::chaincode
