// What the newest state says of chaincodes, looked up once for each block. Internal to the library.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "chaincode/installed_packages.h"
#include "endorsement/invocable.h"

namespace grapevine::endorsement {

struct KnownChaincode {
  std::string name;
  std::uint64_t height = 0;  // the height of the state that says so
  std::shared_ptr<const chaincode::PackageList> packages;
  InvocableChaincode invocable;

  bool IsFor(const std::string& wanted, const std::shared_ptr<const chaincode::PackageList>& installed) const {
    return name == wanted && packages == installed;
  }
};
using KnownChaincodePtr = std::shared_ptr<const KnownChaincode>;

}  // namespace grapevine::endorsement
