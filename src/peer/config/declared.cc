#include "config/declared.h"

#include <algorithm>
#include <array>
#include <string>

#include "config/value.h"

namespace grapevine::config {

base::Result<void> CheckDeclared(const DeclaredChannel& channel) {
  if (channel.name.empty()) return base::Fail(base::ErrorCode::kInvalid, "the entry needs a name");
  const std::array is_absent = {channel.block.empty(), channel.snapshot.empty(), channel.orderers.empty()};
  if (std::ranges::count(is_absent, false) != 1) {
    return base::Fail(base::ErrorCode::kInvalid, "the entry needs exactly one of block, snapshot and orderers");
  }
  for (const std::string& orderer : channel.orderers) {
    if (const auto valid = CheckEndpoint(orderer); !valid) {
      return base::Fail(base::ErrorCode::kInvalid, "orderer '{}': {}", orderer, valid.error().message);
    }
  }
  return {};
}

base::Result<void> CheckDeclared(const DeclaredChaincode& chaincode) {
  const bool is_file = !chaincode.package.empty();
  if (chaincode.label.empty() != is_file || chaincode.address.empty() != is_file) {
    return base::Fail(base::ErrorCode::kInvalid, "the entry needs either a package, or a label and an address");
  }
  if (const auto valid = CheckEndpoint(chaincode.address); !is_file && !valid) {
    return base::Fail(base::ErrorCode::kInvalid, "address '{}': {}", chaincode.address, valid.error().message);
  }
  return {};
}

}  // namespace grapevine::config
