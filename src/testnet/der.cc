#include "testnet/der.h"

#include <fmt/core.h>

#include <cstddef>

#include "base/base64.h"
#include "crypto/der.h"

namespace grapevine::testnet {

std::string Der(unsigned char tag, base::ByteView content) { return crypto::EncodeDer(tag, content); }

std::string DerObjectIdentifier(base::ByteView content) { return Der(0x06, content); }

std::string DerSequenceOf(std::initializer_list<std::string> elements) {
  std::string content;
  for (const std::string& element : elements) content += element;
  return Der(0x30, content);
}

std::string DerBitString(base::ByteView content, unsigned char unused_bits) {
  std::string bits(1, static_cast<char>(unused_bits));
  bits += content;
  return Der(0x03, bits);
}

std::string Pem(std::string_view type, base::ByteView der) {
  constexpr std::size_t kLine = 64;
  const std::string base64 = base::EncodePaddedBase64(der);
  std::string pem = fmt::format("-----BEGIN {}-----\n", type);
  for (std::size_t at = 0; at < base64.size(); at += kLine) pem += base64.substr(at, kLine) + "\n";
  return pem + fmt::format("-----END {}-----\n", type);
}

}  // namespace grapevine::testnet
