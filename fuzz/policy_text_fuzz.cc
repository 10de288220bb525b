// Policies and files of collections, as developers write them: what is read can be written and read again.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "client/collections_file.h"
#include "client/policy_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using grapevine::tools::ParsePolicyText;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(grapevine::tools::ParseCollections(text));
  const auto policy = ParsePolicyText(text);
  if (!policy) return 0;
  const auto again = ParsePolicyText(grapevine::tools::PolicyText(*policy));
  if (!again || again->SerializeAsString() != policy->SerializeAsString()) std::abort();
  return 0;
}
