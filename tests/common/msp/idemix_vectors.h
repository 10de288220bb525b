// Reads Fabric's verdicts on Idemix identities (tests/data/idemix/README.md), and signs as one of them. It needs no
// GoogleTest, so the fuzz target and the benchmark use it too.
#pragma once

#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "msp/idemix/claims.h"
#include "msp/idemix/encodings.h"
#include "msp/serialized_identity.h"
#include "support/paths.h"
#include "support/whole_file.h"
#include "wire/field_writer.h"
#include "wire/flat_message.h"

namespace grapevine::msp {

inline nlohmann::json ReadIdemixFile(const std::string& name) {
  return nlohmann::json::parse(grapevine::testing::WholeFile(grapevine::testing::TestData() / "idemix" / name));
}

inline std::string IdemixBytes(const nlohmann::json& row, const char* field) {
  return base::FromHex(row.at(field).get<std::string>()).value();
}

inline const nlohmann::json& IdemixRow(const nlohmann::json& rows, std::string_view name) {
  for (const nlohmann::json& row : rows) {
    if (row.at("name").get<std::string>() == name) return row;
  }
  throw std::runtime_error("no row is named " + std::string(name));
}

// Returns the IssuerPublicKey of a row of organisations.json.
inline std::string IdemixKeyIn(const nlohmann::json& organization) {
  const std::string config = IdemixBytes(organization, "msp_config");
  return std::string(wire::ReadFlat(wire::ReadFlat(config).value().bytes[2]).value().bytes[2]);
}
inline std::string IdemixKey(const std::string& organization = "main") {
  return IdemixKeyIn(IdemixRow(ReadIdemixFile("organisations.json"), organization));
}

// Returns the MSPConfig of an organisation with this issuer's key.
inline std::string IdemixDefinition(const std::string& msp_id, const std::string& key = IdemixKey()) {
  return wire::FieldWriter().Integer(1, 1).Bytes(2, wire::FieldWriter().Bytes(1, msp_id).Bytes(2, key).Take()).Take();
}

// The member of steps.json, whose organisation is `main`.
class IdemixSigner {
 public:
  std::string id_bytes() const { return ParseSerializedIdentity(IdemixBytes(steps_, "identity")).value().id_bytes; }

  // Signs with the random numbers 1, which only a test may do.
  std::string Sign(base::ByteView message) const {
    const auto point = [&](const char* name) { return idemix::G1At(IdemixBytes(steps_, name).substr(1)); };
    const std::string h = idemix::HashModuloR({"sign", idemix::HashedForm(point("h_sk") + point("h_rand")), "\x04",
                                               idemix::Claims::Read(id_bytes()).value().pseudonym,
                                               IdemixBytes(steps_, "issuer_hash"), message});
    const std::string c = idemix::HashModuloR({h, idemix::HashedNonce({})});
    return wire::FieldWriter()
        .Bytes(1, c)
        .Bytes(2, OnePlusProduct(c, IdemixBytes(steps_, "secret")))
        .Bytes(3, OnePlusProduct(c, IdemixBytes(steps_, "blinding")))
        .Take();
  }

 private:
  // The result is not reduced, because a response may have any length.
  static std::string OnePlusProduct(const std::string& a, const std::string& b) {
    std::vector<unsigned> columns(a.size() + b.size());
    for (std::size_t i = 0; i < a.size(); ++i) {
      for (std::size_t j = 0; j < b.size(); ++j) {
        columns[i + j + 1] += unsigned{static_cast<unsigned char>(a[i])} * static_cast<unsigned char>(b[j]);
      }
    }
    std::string result(columns.size(), '\0');
    unsigned carry = 1;
    for (std::size_t i = columns.size(); i-- > 0; carry >>= 8) {
      carry += columns[i];
      result[i] = static_cast<char>(carry);
    }
    return result;
  }

  const nlohmann::json steps_ = ReadIdemixFile("steps.json");
};

}  // namespace grapevine::msp
