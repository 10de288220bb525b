// An identity of a certificate authority, as a project's files and grapevine-dev.yaml describe it. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace grapevine::tools::project {

// The parts of a certificate's subject by their short names: C, ST, L, O, OU and CN.
using SubjectParts = std::map<std::string, std::string>;

struct Enrollment {
  struct Attribute {
    std::string name;
    std::string value;
    bool ecert = true;  // whether certificates have it by default
  };

  std::string user{};  // the name of its MSP folder, without @DOMAIN; empty: it is only registered
  std::string id{};
  std::string secret{};
  std::string type = "client";
  std::string affiliation{};
  std::vector<Attribute> attributes{};
  std::int64_t max_enrollments = 0;  // 0: the CA's limit; -1: no limit
  SubjectParts subject{};            // empty: the default of fabric-ca-client
  // Fabric CA adds hf.EnrollmentID, hf.Type and hf.Affiliation at a registration, but not to identities of its file.
  bool has_hf_attributes = true;
};

}  // namespace grapevine::tools::project
