#include "scenario/standard_faults.h"

#include "scenario/machines.h"
#include "scenario/sort_by_time.h"

namespace grapevine::scenario {

void AddStandardFaults(Scenario& scenario) {
  Group first;
  Group last;
  for (const Organization& organization : scenario.organizations) {
    first.push_back(PeerName(organization, 0));
    last.push_back(PeerName(organization, organization.peers - 1));
  }
  using enum Action;
  scenario.events.insert(scenario.events.end(),
                         {{.action = kCrash, .at = 10s, .who = {OrdererName(0)}, .lasts = 20s},
                          {.action = kRestart, .at = 40s, .who = first, .lasts = 5s},
                          {.action = kPowerLoss, .at = 70s, .who = {"leaders"}, .lasts = 90s},
                          {.action = kConfigure, .at = 190s, .who = {scenario.channels.front().name}},
                          {.action = kCut, .at = 200s, .who = last, .lasts = 60s},
                          {.action = kCut, .at = 320s, .who = {first.front()}, .lasts = 100s, .from = {"orderers"}},
                          {.action = kReset, .at = 450s, .who = {"all"}}});
  SortByTime(scenario.events, &Event::at);
  scenario.ExpectByDefault({"standStill", kLongStandStill.count()});
  scenario.ExpectByDefault({"unprovokedDeaths", 0});
  scenario.ExpectByDefault({"recovery", base::Duration(2min).count()});
}

}  // namespace grapevine::scenario
