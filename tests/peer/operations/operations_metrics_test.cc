// The table of metrics in docs/reference/metrics.md: complete, and Fabric's names as Fabric has them.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <regex>
#include <sstream>
#include <string>
#include <vector>

#include "support/paths.h"

namespace grapevine::runtime {
namespace {

struct Described {
  std::string type;
  std::string labels;
};

std::string Read(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

std::map<std::string, Described> Table() {
  std::map<std::string, Described> table;
  const std::regex row(R"(\| `([a-z_]+)` \| (counter|gauge|histogram) \| ([a-z_, -]+) \| .+ \|)");
  std::istringstream lines(Read(testing::SourceFolder() / "docs/reference/metrics.md"));
  for (std::string line; std::getline(lines, line);) {
    std::smatch match;
    if (!std::regex_match(line, match, row)) continue;
    EXPECT_TRUE(table.emplace(match[1], Described{match[2], match[3]}).second) << match[1] << " is there twice";
  }
  return table;
}

// Names of metrics in the source, and the type where the call that makes it is right before it, else empty.
std::map<std::string, std::string> NamesInSource() {
  std::map<std::string, std::string> names;
  const std::regex literal(
      "(Get(Counter|Gauge|Histogram|TimeHistogram)\\(\\s*)?"
      "\"((gossip|grapevine|deliver|ledger|rpc|worker|operations|endorser|chaincode|dockercontroller|fabric|grpc|"
      "logging|process|promhttp|go)_[a-"
      "z_]+)\"");
  const std::map<std::string, std::string> types = {
      {"", ""}, {"Counter", "counter"}, {"Gauge", "gauge"}, {"Histogram", "histogram"}, {"TimeHistogram", "histogram"}};
  for (const auto& entry : std::filesystem::recursive_directory_iterator(testing::SourceFolder() / "src")) {
    const std::string path = entry.path().string();
    if (!path.ends_with(".cc") && !path.ends_with(".h")) continue;
    if (path.contains("/src/simulator/simulation/") || path.contains("/src/tools/cli/") ||
        path.contains("/src/tools/dev/") || path.contains("/src/tools/admin/"))
      continue;
    const std::string text = Read(path);
    if (!text.contains("Metrics") && !text.contains("metrics")) continue;
    for (std::sregex_iterator match(text.begin(), text.end(), literal), end; match != end; ++match) {
      std::string& type = names[(*match)[3]];
      if (type.empty()) type = types.at((*match)[2]);
    }
  }
  return names;
}

TEST(MetricsTableTest, DescribesEveryMetricAndNoOther) {
  const auto table = Table();
  const auto names = NamesInSource();
  EXPECT_GT(names.size(), 80U) << "the source was not found";
  for (const auto& [name, type] : names) {
    const auto row = table.find(name);
    if (row == table.end()) {
      ADD_FAILURE() << name << " lacks a row in the table of docs/reference/metrics.md";
    } else if (!type.empty()) {
      EXPECT_EQ(row->second.type, type) << name;
    }
  }
  for (const auto& [name, row] : table) EXPECT_TRUE(names.contains(name)) << name << " is in the table only";
}

// What Fabric's peers measure, by docs/source/metrics_reference.rst of 3.1.5: name, type and labels, in the order in
// which statsd's names have them.
struct FabricMetric {
  const char* name;
  const char* type;
  std::vector<std::string> labels;
};
const std::vector<FabricMetric> kFabricMetrics = {
    {"deliver_blocks_sent", "counter", {"channel", "filtered", "data_type"}},
    {"deliver_requests_completed", "counter", {"channel", "filtered", "data_type", "success"}},
    {"deliver_requests_received", "counter", {"channel", "filtered", "data_type"}},
    {"deliver_streams_closed", "counter", {}},
    {"deliver_streams_opened", "counter", {}},
    {"dockercontroller_chaincode_container_build_duration", "histogram", {"chaincode", "success"}},
    {"endorser_duplicate_transaction_failures", "counter", {"channel", "chaincode"}},
    {"endorser_endorsement_failures", "counter", {"channel", "chaincode", "chaincodeerror"}},
    {"endorser_proposal_duration", "histogram", {"channel", "chaincode", "success"}},
    {"endorser_proposal_validation_failures", "counter", {}},
    {"endorser_proposals_received", "counter", {}},
    {"endorser_successful_proposals", "counter", {}},
    {"fabric_version", "gauge", {"version"}},
    {"gossip_comm_messages_received", "counter", {}},
    {"gossip_comm_messages_sent", "counter", {}},
    {"gossip_comm_overflow_count", "counter", {}},
    {"gossip_leader_election_leader", "gauge", {"channel"}},
    {"gossip_membership_total_peers_known", "gauge", {"channel"}},
    {"gossip_payload_buffer_size", "gauge", {"channel"}},
    {"gossip_privdata_commit_block_duration", "histogram", {"channel"}},
    {"gossip_privdata_fetch_duration", "histogram", {"channel"}},
    {"gossip_privdata_list_missing_duration", "histogram", {"channel"}},
    {"gossip_privdata_pull_duration", "histogram", {"channel"}},
    {"gossip_privdata_purge_duration", "histogram", {"channel"}},
    {"gossip_privdata_reconciliation_duration", "histogram", {"channel"}},
    {"gossip_privdata_retrieve_duration", "histogram", {"channel"}},
    {"gossip_privdata_send_duration", "histogram", {"channel"}},
    {"gossip_privdata_validation_duration", "histogram", {"channel"}},
    {"gossip_state_commit_duration", "histogram", {"channel"}},
    {"gossip_state_height", "gauge", {"channel"}},
    {"grpc_comm_conn_closed", "counter", {}},
    {"grpc_comm_conn_opened", "counter", {}},
    {"grpc_server_stream_messages_received", "counter", {"service", "method"}},
    {"grpc_server_stream_messages_sent", "counter", {"service", "method"}},
    {"grpc_server_stream_request_duration", "histogram", {"service", "method", "code"}},
    {"grpc_server_stream_requests_completed", "counter", {"service", "method", "code"}},
    {"grpc_server_stream_requests_received", "counter", {"service", "method"}},
    {"grpc_server_unary_request_duration", "histogram", {"service", "method", "code"}},
    {"grpc_server_unary_requests_completed", "counter", {"service", "method", "code"}},
    {"grpc_server_unary_requests_received", "counter", {"service", "method"}},
    {"ledger_block_processing_time", "histogram", {"channel"}},
    {"ledger_blockchain_height", "gauge", {"channel"}},
    {"ledger_blockstorage_and_pvtdata_commit_time", "histogram", {"channel"}},
    {"ledger_blockstorage_commit_time", "histogram", {"channel"}},
    {"ledger_statedb_commit_time", "histogram", {"channel"}},
    {"ledger_transaction_count", "counter", {"channel", "transaction_type", "chaincode", "validation_code"}},
    {"logging_entries_checked", "counter", {"level"}},
    {"logging_entries_written", "counter", {"level"}},
};

// Dashboards made for Fabric need them.
TEST(MetricsTableTest, HasWhatFabricsPeersMeasureAndANodeDoes) {
  const auto table = Table();
  for (const FabricMetric& metric : kFabricMetrics) {
    ASSERT_TRUE(table.contains(metric.name)) << metric.name;
    const Described& row = table.at(metric.name);
    EXPECT_EQ(row.type, metric.type) << metric.name;
    std::vector<std::string> labels;
    std::istringstream words(row.labels == "-" ? "" : row.labels);
    for (std::string word; words >> word;) labels.push_back(word.substr(0, word.find(',')));
    EXPECT_EQ(labels, metric.labels) << metric.name;
  }
}

}  // namespace
}  // namespace grapevine::runtime
