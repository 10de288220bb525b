// peer.handlers.authFilters decides whether clients with expired certificates are refused.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "endorsement/proposal.h"
#include "endorsement/recorded_family.h"
#include "support/paths.h"

namespace grapevine::endorsement::testing {
namespace {

TEST(ExpiredClient, IsRefusedUnlessTheFilterIsLeftOut) {
  const RecordedFamily family(grapevine::testing::TestData() / "endorsement/random");
  const auto refusal = [&](bool refuses_expired) {
    const auto checked = CheckProposal(base::Bytes(family.cases.front().proposal),
                                       {.own = nullptr,
                                        .config = nullptr,
                                        .now = std::chrono::sys_days{std::chrono::year{2200} / 1 / 1},
                                        .refuses_expired = refuses_expired});
    return checked ? std::string() : checked.error().message;
  };
  EXPECT_EQ(refusal(true), "proposal client identity expired");
  EXPECT_EQ(refusal(false), "channel 'mychannel' not found") << "the checks have gone on";
}

}  // namespace
}  // namespace grapevine::endorsement::testing
