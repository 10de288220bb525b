#include "msp/pem.h"

#include <cstddef>
#include <utility>

#include "base/base64.h"
#include "crypto/x509_writer.h"

namespace grapevine::msp {
namespace {

constexpr base::ByteView kBegin = "-----BEGIN ";
constexpr base::ByteView kEnd = "\n-----END ";
constexpr base::ByteView kDashes = "-----";

// Takes a line off `text`, without its line break and the blanks at its end.
base::ByteView TakeLine(base::ByteView& text) {
  const std::size_t end = text.find('\n');
  base::ByteView line = text.substr(0, end);
  text.remove_prefix(end == base::ByteView::npos ? text.size() : end + 1);
  if (end != base::ByteView::npos && line.ends_with('\r')) line.remove_suffix(1);
  const std::size_t last = line.find_last_not_of(" \t");
  return line.substr(0, last == base::ByteView::npos ? 0 : last + 1);
}

// RFC 4648 with padding; blanks and line breaks do not count.
std::optional<std::string> DecodeBase64(base::ByteView text) {
  std::string symbols;
  for (const char c : text) {
    if (c != '\n' && c != '\r' && c != ' ' && c != '\t') symbols += c;
  }
  if (symbols.size() % 4 != 0 || symbols.ends_with("===")) return std::nullopt;
  return base::DecodeBase64(symbols);
}

// The lines with a colon that a body may begin with. Whether there were any.
bool TakeHeaders(base::ByteView& body) {
  const std::size_t size = body.size();
  for (base::ByteView next = body; !body.empty(); body = next) {
    if (TakeLine(next).find(':') == base::ByteView::npos) break;
  }
  return body.size() < size;
}

// `text` is what stands between "-----BEGIN " and the END line, `behind` that line and all behind it without "-----END
// ". Empties `behind` if no other block may follow.
std::optional<PemBlock> DecodeBlock(base::ByteView text, base::ByteView& behind) {
  base::ByteView type = TakeLine(text);
  if (!type.ends_with(kDashes)) return std::nullopt;
  const bool has_headers = TakeHeaders(text);
  base::ByteView end = behind;
  if (text.empty()) {
    // An END line with a colon counts as a header itself, and all that follows belongs to this block.
    const bool is_header = TakeLine(end).find(':') != base::ByteView::npos;
    if (is_header) behind = {};
    if (is_header || has_headers) return std::nullopt;
    end = behind;
  }
  if (!end.starts_with(type)) return std::nullopt;
  end.remove_prefix(type.size());
  if (!TakeLine(end).empty()) return std::nullopt;
  auto content = DecodeBase64(text);
  if (!content) return std::nullopt;
  type.remove_suffix(kDashes.size());
  return PemBlock{std::string(type), std::move(*content), end};
}

}  // namespace

// Searches from one END line to the next, and from there back to the last BEGIN, so that each byte is looked at only a
// few times. Any client that signs transactions can make every peer read megabytes of such text.
std::optional<PemBlock> DecodePem(base::ByteView text) {
  for (std::size_t end = text.find(kEnd); end != base::ByteView::npos; end = text.find(kEnd)) {
    base::ByteView behind = text.substr(end + kEnd.size());
    const base::ByteView before = text.substr(0, end + 1);
    const std::size_t begin = before.rfind(kBegin);
    if (begin == 0 || (begin != base::ByteView::npos && before[begin - 1] == '\n')) {
      if (auto block = DecodeBlock(before.substr(begin + kBegin.size()), behind)) return block;
    }
    text = behind;
  }
  return std::nullopt;
}

std::string EncodePem(base::ByteView type, base::ByteView content) { return crypto::x509::Pem(type, content); }

}  // namespace grapevine::msp
