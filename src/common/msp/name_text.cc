#include "msp/name_text.h"

#include <fmt/format.h>
#include <openssl/asn1.h>
#include <openssl/objects.h>

#include <cstddef>

#include "crypto/openssl_pointer.h"
#include "msp/der_reader.h"

namespace grapevine::msp {
namespace {

constexpr std::size_t kMaxNameTextBytes = 255;

std::string AttributeTypeText(const DerElement& oid) {
  const auto* next = reinterpret_cast<const unsigned char*>(oid.whole.data());
  const crypto::OpenSslPointer<ASN1_OBJECT, ASN1_OBJECT_free> object(
      d2i_ASN1_OBJECT(nullptr, &next, static_cast<long>(oid.whole.size())));
  const int nid = OBJ_obj2nid(object.get());
  const char* const known = nid == NID_undef ? nullptr : OBJ_nid2sn(nid);
  return known != nullptr ? known : DottedOid(oid.content);
}

void AppendAttributeValue(base::ByteView value, std::string& text) {
  for (const char c : value) {
    if (c < ' ' || c > '~') {
      text += fmt::format("\\x{:02X}", static_cast<unsigned char>(c));
      continue;
    }
    if (c == '/' || c == '+') text += '\\';
    text += c;
  }
}

}  // namespace

std::string DistinguishedNameText(base::ByteView name) {
  std::string text;
  DerStatus status;
  for (DerReader sets = DerReader(name, status).Enter(); sets.More();) {
    char separator = '/';
    for (DerReader set = sets.Enter(kDerSet); set.More(); separator = '+') {
      const std::size_t before = text.size();
      DerReader attribute = set.Enter();
      text.append(1, separator).append(AttributeTypeText(attribute.Any())).append(1, '=');
      AppendAttributeValue(attribute.Any().content.substr(0, kMaxNameTextBytes), text);
      if (text.size() > kMaxNameTextBytes) return text.substr(0, before);
    }
  }
  return text;
}

}  // namespace grapevine::msp
