// What administrators ask `_lifecycle` about the chaincode packages of the peer. Internal to the library.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/handle.h"
#include "base/result.h"
#include "endorsement/endorser_context.h"
#include "endorsement/invocable.h"
#include "peer/transaction.pb.h"

namespace grapevine::endorsement {

// One executor. Destroying it suppresses the response; a package that is being installed is installed.
class PackageCall {
 public:
  // `respond` runs once, as an event of its own, and may destroy this object.
  PackageCall(const EndorserContext& context, std::function<void(protos::Response)> respond)
      : context_(context), respond_(std::move(respond)) {}

  // `function` is one of IsAboutPackages.
  void Start(const std::string& function, const std::string& arguments);

 private:
  void Install(const std::string& arguments);
  void Read(const std::string& arguments);
  void Query(const std::string& arguments);
  // Finds the definitions that a package runs for, in one channel after the other.
  void FindReferences();
  void Describe();

  void Respond(protos::Response response);
  void Fail(const base::Error& error);

  const EndorserContext& context_;
  std::function<void(protos::Response)> respond_;
  std::string function_;
  std::string package_id_;                                                      // the package asked about; empty: all
  std::vector<std::string> channels_;                                           // still to be looked at
  std::map<std::string, std::map<std::string, InvocableChaincode>> invocable_;  // by channel and name
  base::Handle pending_;
};

}  // namespace grapevine::endorsement
