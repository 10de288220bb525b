// What the newest state says of chaincodes, looked up once for each block. Internal to the library.
#pragma once

#include <cstdint>
#include <map>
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

// One executor. As many as a channel defines, at most.
class KnownChaincodes {
 public:
  // Null: nothing is known.
  KnownChaincodePtr Find(const std::string& channel, const std::string& name) const {
    const auto found = channels_.find(channel);
    if (found == channels_.end()) return nullptr;
    const auto known = found->second.find(name);
    return known == found->second.end() ? nullptr : known->second;
  }
  void Remember(const std::string& channel, KnownChaincode known) {
    auto shared = std::make_shared<const KnownChaincode>(std::move(known));
    channels_[channel][shared->name] = shared;
  }
  void Forget(const std::string& channel) { channels_.erase(channel); }

 private:
  std::map<std::string, std::map<std::string, KnownChaincodePtr>> channels_;
};

}  // namespace grapevine::endorsement
