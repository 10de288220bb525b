#include "validation/policy_failure.h"

#include <fmt/format.h>

#include "validation/read_fields.h"

namespace grapevine::validation {

using base::ByteView;

namespace {

constexpr ByteView kPolicyEntry = "VALIDATION_PARAMETER";
constexpr std::size_t kMaxFailedNameBytes = 200;
constexpr std::size_t kFailedKeyHashBytes = 32;

// Writes zero bytes and backslashes as `grapevine state get` takes them.
std::string ShortenedName(ByteView name) {
  std::string text;
  for (const char c : name.substr(0, kMaxFailedNameBytes)) {
    if (c == '\0' || c == '\\') text += '\\';
    text += c == '\0' ? '0' : c;
  }
  return name.size() > kMaxFailedNameBytes ? text + "..." : text;
}

}  // namespace

std::string NameOfPolicy(const PolicyFailure& failure) {
  const std::string chaincode = ShortenedName(failure.chaincode);
  const std::string collection = ShortenedName(failure.collection);
  if (failure.kind == PolicyFailure::Kind::kChaincode) return fmt::format("the policy of chaincode {}", chaincode);
  if (failure.kind == PolicyFailure::Kind::kCollection)
    return fmt::format("the policy of collection {} of chaincode {}", collection, chaincode);
  if (collection.empty())
    return fmt::format("the policy of key '{}' in chaincode {}", ShortenedName(failure.key), chaincode);
  return fmt::format("the policy of key hash {} in collection {} of chaincode {}",
                     base::ToHex(ByteView(failure.key).substr(0, kFailedKeyHashBytes)), collection, chaincode);
}

std::string KeyPolicyIn(ByteView metadata) {
  std::string policy;
  ReadFields(metadata, [&](const wire::Field& field) {
    if (!field.IsBytes(2)) return true;
    ByteView name;
    ByteView value;
    ReadFields(field.bytes, [&](const wire::Field& part) {
      if (part.IsBytes(1)) name = part.bytes;
      if (part.IsBytes(2)) value = part.bytes;
      return true;
    });
    if (name == kPolicyEntry) policy = value;
    return true;
  });
  return policy;
}

}  // namespace grapevine::validation
