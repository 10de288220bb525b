// Reads the ASN.1 structures of certificates and revocation lists (X.690), and accepts what Go accepts.
//
// A reader borrows its input. It reads only what it is asked for, so elements behind the last expected one are ignored.
// After the first failure every read returns an empty value, which lets a grammar check for failure once, at its end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "msp/der.h"
#include "msp/go_release.h"

namespace grapevine::msp {

inline constexpr unsigned char kDerBoolean = 0x01;
inline constexpr unsigned char kDerOctetString = 0x04;
inline constexpr unsigned char kDerOid = 0x06;
inline constexpr unsigned char kDerUtcTime = 0x17;
inline constexpr unsigned char kDerGeneralizedTime = 0x18;
inline constexpr unsigned char kDerSet = 0x31;
inline constexpr base::ByteView kDerNullElement("\x05\x00", 2);

// These return the context-specific tag [number] of a primitive and of a constructed element.
constexpr unsigned char PrimitiveTag(unsigned char number) { return 0x80 | number; }
constexpr unsigned char ConstructedTag(unsigned char number) { return 0xa0 | number; }

// Go has two readers, which differ in details.
enum class DerDialect {
  kCertificate,
  // Tags may have several bytes, and times fractions of seconds. The header of the next element must be well-formed
  // even if it is not that of the optional element that is asked for.
  kGeneral,
};

// The outcome of reading one structure, shared by the readers of all its parts.
struct DerStatus {
  DerDialect dialect = DerDialect::kCertificate;
  GoRelease release = kNewestGo;
  const char* part = "its encoding";  // names what is being read; it stays at the first failure
  bool good = true;

  void Begin(const char* name) {
    if (good) part = name;
  }
};

struct AlgorithmIdentifier {
  base::ByteView oid;
  base::ByteView parameters;  // the whole element; empty if absent
  bool has_surplus = false;   // further bytes follow the parameters
};

struct Extension {
  base::ByteView oid;
  bool critical = false;
  base::ByteView value;
};

class DerReader {
 public:
  DerReader(base::ByteView input, DerStatus& status) : rest_(input), status_(&status) {}

  // Tells whether input is left and nothing has failed.
  bool More() const { return status_->good && !rest_.empty(); }
  base::ByteView rest() const { return rest_; }
  GoRelease release() const { return status_->release; }
  void Require(bool condition) const { status_->good = status_->good && condition; }
  // Returns a reader of other bytes, whose failures count for the same structure.
  DerReader Over(base::ByteView input) const { return {input, *status_}; }

  // Tells whether the next element has this tag.
  bool Has(unsigned char tag) const;
  DerElement Any();
  DerElement Element(unsigned char tag);
  base::ByteView Content(unsigned char tag) { return Element(tag).content; }
  DerReader Enter(unsigned char tag = kDerSequence) { return Over(Content(tag)); }
  // Steps into the explicit tag [number] if it is next and begins with an element of `inner_tag`. The length of the
  // explicit tag is ignored, as in Go's general reader.
  bool SkipExplicitTag(unsigned char number, unsigned char inner_tag);

  bool Boolean();
  // Returns an integer of any size in two's complement.
  base::ByteView BigInteger(unsigned char tag = kDerInteger);
  std::int64_t Integer(unsigned char tag = kDerInteger);
  // Returns the content of an object identifier whose numbers have at most 31 bits.
  base::ByteView Oid();
  // Returns the bits as they are stored, with zeros in the unused ones at the end.
  base::ByteView Bits(unsigned char tag = kDerBitString);
  // Returns the bits with the unused ones in front, which is how Go takes keys and signatures.
  std::string RightAlignedBits();
  // Returns a UTCTime or a GeneralizedTime in seconds since 1970.
  std::int64_t Time();
  // Reads the value of an attribute of a name. It returns one of Go's six types of strings as UTF-8, and nothing for
  // other types. A value of a simple type must be well-formed; others may have any content.
  std::optional<std::string> AttributeValue();
  AlgorithmIdentifier Algorithm();
  Extension NextExtension();

 private:
  base::ByteView rest_;
  DerStatus* status_;
};

// Tells whether `content` is that of an object identifier, whose numbers may have any size.
bool IsOid(base::ByteView content);
// Precondition: DerReader::Oid has returned `content`.
std::string DottedOid(base::ByteView content);
bool IsAscii(base::ByteView text);
// These take what DerReader::BigInteger returns.
inline bool IsNegativeInteger(base::ByteView integer) { return !integer.empty() && (integer[0] & 0x80) != 0; }
inline bool IsPositiveInteger(base::ByteView integer) {
  return !IsNegativeInteger(integer) && integer.find_first_not_of('\0') != base::ByteView::npos;
}
// Formats an integer as Certificate::serial() does.
std::string SerialText(base::ByteView integer);

}  // namespace grapevine::msp
