#include "chaincode/chaincode_metrics.h"

namespace grapevine::chaincode {

namespace {

const char* Label(bool success) { return success ? "true" : "false"; }

}  // namespace

void ChaincodeMetrics::Launched(const std::string& package_id, base::Duration duration, bool success) {
  metrics_
      .GetTimeHistogram("chaincode_launch_duration", "The time to launch a chaincode.",
                        {{"chaincode", package_id}, {"success", Label(success)}})
      .Observe(duration);
}

void ChaincodeMetrics::LaunchFailed(const std::string& package_id) {
  metrics_
      .GetCounter("chaincode_launch_failures", "The number of chaincode launches that have failed.",
                  {{"chaincode", package_id}})
      .Add();
}

void ChaincodeMetrics::LaunchTimedOut(const std::string& package_id) {
  metrics_
      .GetCounter("chaincode_launch_timeouts", "The number of chaincode launches that have timed out.",
                  {{"chaincode", package_id}})
      .Add();
}

void ChaincodeMetrics::ExecutionTimedOut(const std::string& package_id) {
  metrics_
      .GetCounter("chaincode_execute_timeouts", "The number of invocations whose chaincode did not end in time.",
                  {{"chaincode", package_id}})
      .Add();
}

ChaincodeMetrics::Requests& ChaincodeMetrics::RequestsOf(const std::string& package_id, const std::string& channel) {
  return requests_[package_id].try_emplace(channel, metrics_, package_id, channel).first->second;
}

base::Labels ChaincodeMetrics::Requests::LabelsOf(protos::ChaincodeMessage::Type type) const {
  return {{"type", protos::ChaincodeMessage::Type_Name(type)}, {"channel", channel_}, {"chaincode", package_id_}};
}

void ChaincodeMetrics::Requests::Asked(protos::ChaincodeMessage::Type type) {
  base::Counter*& received = series_[type].received;
  if (received == nullptr) {
    received = &metrics_.GetCounter("chaincode_shim_requests_received", "The number of requests of chaincodes.",
                                    LabelsOf(type));
  }
  received->Add();
}

void ChaincodeMetrics::Requests::Answered(protos::ChaincodeMessage::Type type, base::Duration duration, bool success) {
  Outcome& outcome = success ? series_[type].succeeded : series_[type].failed;
  if (outcome.count == nullptr) {
    base::Labels labels = LabelsOf(type);
    labels.emplace_back("success", Label(success));
    outcome.count = &metrics_.GetCounter("chaincode_shim_requests_completed",
                                         "The number of requests of chaincodes that were answered.", labels);
    outcome.durations = &metrics_.GetTimeHistogram("chaincode_shim_request_duration",
                                                   "The time to answer requests of chaincodes.", labels);
  }
  outcome.count->Add();
  outcome.durations->Observe(duration);
}

}  // namespace grapevine::chaincode
