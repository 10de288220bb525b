// Reads the body of an upload, multipart/form-data (RFC 7578). The functions are pure and borrow from their input.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace grapevine::ordering {

struct FormPart {
  std::string_view name;
  std::string_view content;
};

// Returns the boundary that a Content-Type names, or nothing if the type is not multipart/form-data with a boundary.
std::optional<std::string_view> FormBoundary(std::string_view content_type);
// Fails with kInvalid if the body is incomplete or a part has no name.
base::Result<std::vector<FormPart>> ParseForm(std::string_view body, std::string_view boundary);

}  // namespace grapevine::ordering
