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
  namespace app = grapevine::app;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(app::ParsePlan(text));
  auto plan = app::ParsePlanFile(text, "file");
  if (!plan || !app::CompleteChannels({}, *plan)) return 0;
  const auto check_inside = [](const std::string& path) {
    if (path.starts_with('/') || ("/" + path + "/").contains("/../")) std::abort();
  };
  for (const app::DevOrganization& organization : plan->organizations) {
    check_inside(organization.folder);
    check_inside(organization.connection_profile);
    if (organization.ca) check_inside(organization.ca->home);
  }
  for (const app::DevCopy& copy : plan->copies) check_inside(copy.to);
  const auto stored = app::ParsePlan(app::PlanText(*plan));
  if (!stored || !app::FindDifference(*stored, *plan).empty()) std::abort();
  return 0;
}
