#include "msp/pem_problem.h"

#include "base/text.h"
#include "msp/der.h"
#include "msp/pem.h"

namespace grapevine::msp {
namespace {

constexpr base::ByteView kBlanks = " \t\r\n";
constexpr base::ByteView kBeginMark = "-----BEGIN ";
constexpr base::ByteView kEndMark = "-----END ";

bool Has(base::ByteView text, base::ByteView part) { return text.find(part) != base::ByteView::npos; }

bool IsDerElement(base::ByteView text) {
  return !text.empty() && static_cast<unsigned char>(text.front()) == kDerSequence && TakeDer(text).has_value();
}

std::string DescribeBrokenBlock(base::ByteView text) {
  const std::size_t begin = text.find(kBeginMark);
  if (begin > 0 && text[begin - 1] != '\n') return "-----BEGIN must stand at the beginning of a line, without blanks";
  if (Has(text, "\\n")) return "its line breaks are written as \\n; they must be real ones";
  if (!Has(text, kEndMark)) return "it ends early: the line -----END ...----- is missing";
  return "what stands between -----BEGIN and -----END is not base64, or its lines are not";
}

}  // namespace

std::string DescribeMisencodedPem(base::ByteView text) {
  std::string narrow(text);
  std::erase(narrow, '\0');  // UTF-16 has a zero byte beside each ASCII character.
  if (!Has(narrow, kBeginMark) || DecodePem(text)) return {};
  if (text.starts_with("\xef\xbb\xbf") || text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
    return "it begins with a byte-order mark; save it as UTF-8 without one";
  }
  return base::HasOnlyCarriageReturns(text) ? base::kOnlyCarriageReturns : "";
}

std::string DescribeNonPem(base::ByteView text) {
  if (std::string problem = DescribeMisencodedPem(text); !problem.empty()) return problem;
  if (text.find_first_not_of(kBlanks) == base::ByteView::npos) return "it is empty";
  if (IsDerElement(text)) return "it is DER: `openssl x509 -inform der -in FILE` makes PEM of a certificate";
  if (Has(text, kBeginMark)) return DescribeBrokenBlock(text);
  return "it is not PEM, which begins with a line like -----BEGIN CERTIFICATE-----";
}

bool HasPem(base::ByteView text, base::ByteView type_end) {
  for (auto block = DecodePem(text); block; block = DecodePem(block->rest)) {
    if (base::ByteView(block->type).ends_with(type_end)) return true;
  }
  return false;
}

std::string DescribeNonCertificate(base::ByteView text) {
  const auto block = DecodePem(text);
  if (!block) return DescribeNonPem(text);
  return "it holds no certificate, but -----BEGIN " + block->type + "-----";
}

bool IsEncryptedKey(base::ByteView text) {
  return Has(text, "-----BEGIN ENCRYPTED PRIVATE KEY-----") || Has(text, "Proc-Type: 4,ENCRYPTED");
}

std::string DescribeNonKey(base::ByteView text) {
  if (IsEncryptedKey(text)) {
    return "the private key is encrypted, and the peer cannot ask for its pass phrase: `openssl pkey -in FILE` writes "
           "it without";
  }
  if (IsDerElement(text)) return "it is DER: `openssl pkey -inform der -in FILE` makes PEM of a private key";
  const auto block = DecodePem(text);
  if (!block) return DescribeNonPem(text);
  return "it holds no private key, but -----BEGIN " + block->type + "-----";
}

}  // namespace grapevine::msp
