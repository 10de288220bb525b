// Describes which endorsements a transaction needs, so that a gateway can find the other endorsers. Internal to the
// library.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "endorsement/system_chaincode.h"
#include "peer/interest.pb.h"

namespace grapevine::endorsement {

class InterestBuilder {
 public:
  // `namespaces`: all that the transaction reads or writes.
  explicit InterestBuilder(const std::vector<std::string>& namespaces);

  // A key is written. `policy` is its own one that is committed; `collection` is empty for the public state. kInvalid
  // if the policy does not decode.
  base::Result<void> AddWrite(const std::string& name_space, const std::string& collection,
                              const std::optional<std::string>& policy);
  // Private data is read by value.
  void AddRead(const std::string& name_space, const std::string& collection);

  protos::ChaincodeInterest Build() const;

 private:
  struct Calls {
    bool is_written = false;
    bool needs_policy = false;  // the chaincode's own policy applies
    std::vector<std::string> key_policies;
    std::map<std::string, bool> collections;  // whether they are read by value
  };
  std::map<std::string, Calls> calls_;  // by namespace
};

}  // namespace grapevine::endorsement
