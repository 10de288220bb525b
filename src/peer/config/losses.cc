#include "config/losses.h"

#include <string>
#include <string_view>

#include "config/value.h"

namespace grapevine::config {

void WarnOfLosses(const ConfigValues& values, ConfigReading& reading) {
  const auto text_of = [&](std::string_view key) {
    const auto found = values.find(key);
    return std::string(found == values.end() ? "" : Trim(found->second));
  };
  const auto warn = [&](std::string_view key, const char* loss, const char* remedy) {
    reading.findings.push_back({Severity::kWarning, std::string(key), text_of(key), loss, remedy});
  };

  constexpr std::string_view kProfile = "peer.profile.enabled";
  if (!text_of(kProfile).empty() && ParseBoolean(text_of(kProfile)).value_or(true)) {
    warn(kProfile, "has no effect: nothing listens at peer.profile.listenAddress",
         "set it to false, and use a profiler such as perf");
  }
  constexpr std::string_view kPool = "peer.validatorPoolSize";
  if (ParseInteger(text_of(kPool)).value_or(0) > 0) {
    warn(kPool, "has no effect: validation follows the number of processors",
         "remove it, and set grapevine.processors or limit the CPU of the service or container");
  }
  constexpr std::string_view kCouchDb = "ledger.state.couchDBConfig.couchDBAddress";
  const bool is_in_use = reading.configuration.validation.state_database == "CouchDB";
  if (!text_of(kCouchDb).empty() && (is_in_use || text_of(kCouchDb) != "127.0.0.1:5984")) {
    warn(kCouchDb, "this CouchDB is never written to, so programs that read it directly see old data",
         "let them query the peer or follow its blocks; keep the key only if you may go back to Fabric");
  }

  const PrivateDataConfig& data = reading.configuration.private_data;
  const PrivateDataConfig sample;
  if (data.reconcile_batch_blocks != sample.reconcile_batch_blocks) {
    warn("peer.gossip.pvtData.reconcileBatchSize", "has no effect: all missing private data is requested", "remove it");
  }
  if (data.reconcile_sleep_interval != sample.reconcile_sleep_interval) {
    warn("peer.gossip.pvtData.reconcileSleepInterval",
         "has no effect: the pauses between requests for missing private data grow from 1 s to 1 min", "remove it");
  }
}

}  // namespace grapevine::config
