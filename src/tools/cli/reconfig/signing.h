// Takes an update from its rehearsal to a file or a block, for `channel change` and `channel sign`.
#pragma once

#include <string>
#include <vector>

#include "cli/reconfig/access_options.h"

namespace grapevine::tools::reconfig {

struct SigningOptions {
  AccessOptions access;
  std::string file;  // It gets the update with its signatures.
  bool is_confirmed = false;
  bool is_forced = false;
  bool is_dry_run = false;
  bool json = false;
};
void AddSigningOptions(CLI::App& command, SigningOptions& options);

struct Proposal {
  ordering::ChannelRulesPtr current;
  SignedUpdate update;
  std::vector<std::string> notes{};
  bool lacks_target = false;  // as in Draft
  // An update from a file always needs confirmation, and its file always gets the signature.
  bool is_from_file = false;
};

// Shows the update, signs it, and submits it or writes the file. Sets the status 2 if signatures are missing, or if
// the user may not submit. After a refusal, nothing is signed and no file has changed.
base::Result<void> SignAndSubmit(const SigningOptions& options, ChannelAccess& access, Proposal proposal,
                                 CommandContext& context);

}  // namespace grapevine::tools::reconfig
