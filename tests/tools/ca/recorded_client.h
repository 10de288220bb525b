// A client that sends requests in the form of tests/data/ca to a new authority on a simulated disk, and describes the
// answers in the form of the recording. It throws std::exception for what it cannot read.
#pragma once

#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/random.h"
#include "ca/authority.h"
#include "simulation/simulated_disk.h"

namespace grapevine::ca {

nlohmann::json ReadRecordedIndex(const std::filesystem::path& folder);
// Sorts the lists of an answer whose order is by chance.
nlohmann::json WithSortedLists(nlohmann::json value);

class RecordedClient {
 public:
  // `server` is a key of the index's "servers".
  RecordedClient(std::filesystem::path folder, const nlohmann::json& index, const std::string& server);

  // Opens the authority again, with the present settings and what the disk has.
  void Restart();
  // Returns what the case's "expect" is compared with.
  nlohmann::json Ask(const nlohmann::json& recorded);
  std::string ReadFile(const std::string& name) const;

  Settings settings;
  simulation::SimulatedDisk disk;
  base::Random random{1};
  base::WallTime now;
  std::optional<Authority> authority;
  std::string notice;  // of the last answer

 private:
  struct Kept {
    std::string pem;
    std::string serial;
    std::string key;
  };

  std::string Fill(const std::string& text) const;
  Request MakeRequest(const nlohmann::json& recorded) const;
  std::string MakeToken(const nlohmann::json& auth, const Request& request) const;
  std::string NameOfSerial(const std::string& hex) const;
  nlohmann::json Describe(const nlohmann::json& value, const std::string& key, const nlohmann::json& recorded);
  nlohmann::json DescribeCertificate(const std::string& pem, const nlohmann::json& recorded);
  nlohmann::json DescribeRevocationList(const std::string& pem) const;

  const std::filesystem::path folder_;
  msp::CertificatePtr root_;
  std::string aki_;
  std::map<std::string, Kept> certificates_;
  std::map<std::string, std::string> secrets_;
};

}  // namespace grapevine::ca
