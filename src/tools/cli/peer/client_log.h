// The log lines of `peer` as a client, in the layout of Fabric's, because scripts cut values out of them:
//
//   2026-11-22 23:40:09.123 UTC 0002 INFO [cli.common] readBlock -> Received block: 7
#pragma once

#include <memory>
#include <ostream>
#include <string>
#include <string_view>

#include "cli/peer/log_pattern.h"
#include "operations/log_output.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {

class ClientLog {
 public:
  // FABRIC_LOGGING_SPEC and FABRIC_LOGGING_FORMAT count; a wrong value is reported and ignored. `err` must outlive it.
  ClientLog(const runtime::ProcessEnvironment& environment, std::ostream& err);

  // `function` is the name that Fabric's line has in that place.
  void Write(base::LogLevel level, std::string_view logger, std::string_view function, std::string_view text);
  void Info(std::string_view logger, std::string_view function, std::string_view text) {
    Write(base::LogLevel::kInfo, logger, function, text);
  }

 private:
  std::ostream& err_;
  runtime::LogSpec spec_;
  std::unique_ptr<runtime::LogOutput> structured_;  // writes JSON or logfmt; null: lines are for people
  std::string pattern_ = kDefaultLogPattern;
  unsigned lines_ = 0;
};

}  // namespace grapevine::tools
