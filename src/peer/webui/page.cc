#include "webui/page.h"

#include <fmt/format.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "webui/assembled_page.h"

namespace grapevine::webui {
namespace {

void FillIn(std::string& html, std::string_view place, std::string_view text) {
  html.replace(html.find(place), place.size(), text);
}

std::string PolicyHash(std::string_view hex) {
  return fmt::format("'sha256-{}'", base::EncodePaddedBase64(base::FromHex(hex).value()));
}

}  // namespace

std::string PolicyOf(const PageParts& parts) {
  return fmt::format(
      "default-src 'none'; script-src {}; style-src {}; connect-src 'self'; img-src data:; base-uri 'none'; "
      "form-action 'none'",
      PolicyHash(parts.script_hash), PolicyHash(parts.style_hash));
}

std::string Assemble(const PageParts& parts) {
  std::string html(parts.html);
  FillIn(html, "<!--policy-->", PolicyOf(parts));
  FillIn(html, "/*style*/", parts.style);
  FillIn(html, "/*script*/", parts.script);
  return html;
}

const std::string& PagePolicy() {
  static const std::string policy = PolicyOf(kPageParts);
  return policy;
}

const std::string& Page() {
  static const std::string page = Assemble(kPageParts);
  return page;
}

std::string PageWith(const Record& record) {
  // Inside a script element only "<" could end it; JSON has it in texts alone.
  std::string data;
  for (const char c : record.ToJson()) {
    if (c == '<') {
      data += "\\u003c";
    } else {
      data += c;
    }
  }
  std::string html = Page();
  FillIn(html, "/*record*/", data);
  return html;
}

}  // namespace grapevine::webui
