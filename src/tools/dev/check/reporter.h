// Shows findings in the terminal and on the page. It also looks for those that cost a call nothing, so these appear
// without --check, too.
#pragma once

#include <optional>
#include <string>

#include "dev/calls/call_log.h"
#include "dev/check/findings.h"
#include "dev/check/package_check.h"
#include "dev/dev_world.h"

namespace grapevine::tools::check {

// The texts are printable.
struct CallName {
  std::string id;
  std::string chaincode;
  std::string function;

  std::string title() const { return chaincode + " " + function; }
};

// One executor, the waiter's loop.
class Reporter {
 public:
  // `calls` must outlive it.
  Reporter(const DevWorld& world, CallLog& calls);
  Reporter(const Reporter&) = delete;
  Reporter& operator=(const Reporter&) = delete;

  // The page shows a finding with each call, and the terminal once for each function.
  void Report(const CallName& call, const std::optional<Finding>& finding);
  // Blocks on the disk, to list the chaincode's files.
  void CheckPackage(const std::string& name, const BuiltChaincode& chaincode);
  Findings& findings() { return findings_; }

 private:
  const DevWorld world_;
  CallLog& calls_;
  Findings findings_;
  base::Handle observing_;
};

}  // namespace grapevine::tools::check
