// The chaincode of scenarios, in the same process as the peer that runs it. It takes orders: each is a public key, and
// its price is known to a collection alone.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/executor.h"
#include "chaincode/launcher.h"

namespace grapevine::scenario {

// One executor.
class Shop final : public chaincode::Launcher {
 public:
  static constexpr char kName[] = "shop";
  static constexpr char kCollection[] = "prices";
  static constexpr char kPackage[] = "shop:1";  // its id
  // The function to invoke. Its arguments are a new key and the sizes of its public and private values in bytes.
  static constexpr char kOrder[] = "order";

  explicit Shop(base::Executor& executor) : executor_(executor) {}

  base::Handle Launch(const std::string& package_id,
                      std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)> launched) override;

 private:
  base::Executor& executor_;
};

}  // namespace grapevine::scenario
