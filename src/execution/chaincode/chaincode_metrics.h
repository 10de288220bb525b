// Fabric's metrics of running chaincodes. Internal to the library.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "base/executor.h"
#include "base/metrics.h"
#include "peer/chaincode_shim.pb.h"

namespace grapevine::chaincode {

class ChaincodeMetrics {
 public:
  explicit ChaincodeMetrics(base::Metrics& metrics) : metrics_(metrics) {}

  void Launched(const std::string& package_id, base::Duration duration, bool success);
  void LaunchFailed(const std::string& package_id);
  void LaunchTimedOut(const std::string& package_id);
  void ExecutionTimedOut(const std::string& package_id);

  // Counts the requests of one package in one channel. Each series appears with its first request.
  class Requests {
   public:
    Requests(base::Metrics& metrics, std::string package_id, std::string channel)
        : metrics_(metrics), package_id_(std::move(package_id)), channel_(std::move(channel)) {}

    void Asked(protos::ChaincodeMessage::Type type);
    void Answered(protos::ChaincodeMessage::Type type, base::Duration duration, bool success);

   private:
    struct Outcome {
      base::Counter* count = nullptr;
      base::Histogram* durations = nullptr;
    };
    struct Series {
      base::Counter* received = nullptr;
      Outcome succeeded;
      Outcome failed;
    };
    base::Labels LabelsOf(protos::ChaincodeMessage::Type type) const;

    base::Metrics& metrics_;
    std::string package_id_;
    std::string channel_;
    std::map<protos::ChaincodeMessage::Type, Series> series_;
  };
  // The result is valid as long as this object.
  Requests& RequestsOf(const std::string& package_id, const std::string& channel);

 private:
  base::Metrics& metrics_;
  std::map<std::string, std::map<std::string, Requests>> requests_;  // by package and channel
};

}  // namespace grapevine::chaincode
