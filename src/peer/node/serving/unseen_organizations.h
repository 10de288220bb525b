// Finds the organisations of a channel of which this peer sees no living member, and why
// (docs/operate/monitoring.md#an-organisation-is-not-seen).
#pragma once

#include <set>
#include <string>
#include <vector>

#include "node/channel_context.h"

namespace grapevine::node {

// Returns their MSP ids. This peer's own organisation is never among them.
std::set<std::string> FindUnseenMspIds(const ChannelContext& context);
// Returns them in the order of their MSP ids, each with its cause.
std::vector<UnseenOrganization> ExplainUnseenOrganizations(const ChannelContext& context);

// Logs one line when an organisation stays unseen, and one when it is seen again. Use it on one executor.
class UnseenOrganizationLog {
 public:
  explicit UnseenOrganizationLog(ChannelContext context);
  UnseenOrganizationLog(const UnseenOrganizationLog&) = delete;
  UnseenOrganizationLog& operator=(const UnseenOrganizationLog&) = delete;

 private:
  void UpdateLater();
  void Update();

  ChannelContext context_;
  std::set<std::string> unseen_;  // the MSP ids that the last update has found
  std::set<std::string> logged_;
  base::Handle next_update_;
};

}  // namespace grapevine::node
