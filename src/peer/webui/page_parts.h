// The files of src/peer/webui/page as the build puts them into the program (cmake/GrapevinePage.cmake).
#pragma once

#include <string_view>

namespace grapevine::webui {

struct PageParts {
  std::string_view html;  // with places for the others
  std::string_view style;
  std::string_view style_hash;  // SHA-256, hexadecimal
  std::string_view script;
  std::string_view script_hash;
};
extern const PageParts kPageParts;

}  // namespace grapevine::webui
