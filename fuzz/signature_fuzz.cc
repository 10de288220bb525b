// P-256 signatures from chosen keys, factors and numbers: lanes, VerifyBatch and OpenSSL must agree on each.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "crypto/p256_cases.h"

namespace {

using grapevine::base::ByteView;
using namespace grapevine::crypto::testing;  // NOLINT

constexpr std::size_t kNumberBytes = 32;
constexpr std::size_t kMaxCases = 20;

Big TakeNumber(ByteView& input) {
  const ByteView bytes = input.substr(0, kNumberBytes);
  input.remove_prefix(bytes.size());
  return Big::FromBytes(bytes);
}

// One byte says how the next numbers become a signature.
SignatureCase TakeCase(const CaseKeyPtr& key, const Big& secret, ByteView& input) {
  const auto kind = static_cast<unsigned char>(input.front());
  input.remove_prefix(1);
  const Big a = TakeNumber(input);
  const Big b = TakeNumber(input);
  if (kind % 4 == 0 || b.Reduced() == 0) return {key, a, b, TakeNumber(input)};
  const Big v = (kind & 4) != 0 ? Big::Order() - b.Reduced() : b;
  // Kinds 2 and 3 put u G near v Q or near its opposite.
  const Big u = kind % 4 == 1 ? a : kind % 4 == 2 ? a + v.Times(secret) : a - v.Times(secret);
  SignatureCase made = CaseOfFactors(key, u, v);
  if ((kind & 8) != 0) made.r = made.r + Big::PowerOfTwo(kind);
  return made;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  ByteView input(reinterpret_cast<const char*>(data), size);
  if (input.empty()) return 0;
  // The first number is the secret of the key, or its x.
  const bool is_x = data[0] % 2 == 1;
  input.remove_prefix(1);
  const Big secret = TakeNumber(input);
  if (!is_x && secret.Reduced() == 0) return 0;
  const CurvePoint point = is_x ? PointAt(secret, (data[0] & 2) != 0) : Combine(secret);
  if (point == nullptr) return 0;
  const CaseKeyPtr key = CaseKey::Of(point);
  std::vector<SignatureCase> cases;
  while (!input.empty() && cases.size() < kMaxCases) cases.push_back(TakeCase(key, secret, input));
  for (const std::string& difference : CompareWithOpenSsl(cases).differences) {
    std::fprintf(stderr, "%s\n", difference.c_str());
    std::abort();
  }
  return 0;
}
