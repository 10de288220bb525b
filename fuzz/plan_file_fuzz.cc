// grapevine-dev.yaml, as it comes with a stranger's project: what is read names no place outside the project, and can
// be stored and read again.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include "dev/dev_channels.h"
#include "dev/plan_file.h"
#include "dev/stored_plan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace tools = grapevine::tools;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(tools::ParsePlan(text));
  auto plan = tools::ParsePlanFile(text, "file");
  if (!plan || !tools::CompleteChannels({}, *plan)) return 0;
  const auto check_inside = [](const std::string& path) {
    if (path.starts_with('/') || ("/" + path + "/").contains("/../")) std::abort();
  };
  for (const tools::DevOrganization& organization : plan->organizations) {
    check_inside(organization.folder);
    check_inside(organization.connection_profile);
    if (organization.ca) check_inside(organization.ca->home);
  }
  for (const tools::DevCopy& copy : plan->copies) check_inside(copy.to);
  const auto stored = tools::ParsePlan(tools::PlanText(*plan));
  if (!stored || !tools::FindDifference(*stored, *plan).empty()) std::abort();
  return 0;
}
