// Reads the target and the JSON body of a request as Fabric's CA does. Pure functions and values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "ca/times.h"

namespace grapevine::ca {

// A target is [/api/v1]/ROUTE[/NAME][?QUERY]. Its parts are percent-decoded.
struct Target {
  std::string route;
  std::optional<std::string> name;
  std::map<std::string, std::string> query;

  // Returns nothing for a target of another form.
  static std::optional<Target> Parse(std::string_view text);
  // Returns an empty text if the query lacks the argument.
  std::string Argument(const std::string& key) const;
};

// Percent-encodes a part of a path.
std::string EscapeName(std::string_view name);

// The fields of a JSON object. Their names match in any case, and null is the same as absent. A field that is absent or
// has the wrong type reads as empty; the first wrong type is remembered, also for the objects within.
class Fields {
 public:
  // An empty text has no fields. Any other text that is no JSON object is an error.
  explicit Fields(std::string_view text);

  // The names that these methods take are in lower case.
  std::string Text(std::string_view name) const;
  bool Flag(std::string_view name) const;
  std::int64_t Number(std::string_view name) const;
  // Go writes the year 1 for no time, which reads as nothing, too.
  std::optional<Time> When(std::string_view name) const;
  std::optional<std::vector<std::string>> Texts(std::string_view name) const;
  std::optional<std::vector<Fields>> Objects(std::string_view name) const;

  // Returns an empty text while nothing was wrong.
  const std::string& error() const;

 private:
  struct Document;
  Fields(std::shared_ptr<Document> document, const nlohmann::json& object);
  const nlohmann::json* Find(std::string_view name, bool (nlohmann::json::*has_type)() const noexcept,
                             std::string_view type) const;
  void NoteWrongType(std::string_view name, std::string_view type) const;

  std::shared_ptr<Document> document_;
  const nlohmann::json* object_;  // lies within the document
};

}  // namespace grapevine::ca
