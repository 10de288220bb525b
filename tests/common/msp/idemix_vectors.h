// Reads Fabric's verdicts on Idemix identities (tests/data/idemix/README.md), and signs as one of them. It needs no
// GoogleTest, so the fuzz target and the benchmark use it too.
#pragma once

#include <cstdint>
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

// Returns the IdemixMSPConfig of a row of organisations.json.
inline std::string IdemixConfigIn(const nlohmann::json& organization) {
  const std::string config = IdemixBytes(organization, "msp_config");
  return std::string(wire::ReadFlat(config).value().bytes[2]);
}
inline std::string IdemixConfig(const std::string& organization = "main") {
  return IdemixConfigIn(IdemixRow(ReadIdemixFile("organisations.json"), organization));
}

// Returns the MSPConfig of an organisation in this epoch, with the two keys of `config`.
inline std::string IdemixDefinition(const std::string& msp_id, std::uint64_t epoch = 0,
                                    const std::string& config = IdemixConfig()) {
  const wire::FlatMessage keys = wire::ReadFlat(config).value();
  const std::string own =
      wire::FieldWriter().Bytes(1, msp_id).Bytes(2, keys.bytes[2]).Bytes(4, keys.bytes[4]).Integer(5, epoch).Take();
  return wire::FieldWriter().Integer(1, 1).Bytes(2, own).Take();
}

// The member of steps.json, whose organisation is `main`.
class IdemixSigner {
 public:
  std::string id_bytes() const { return ParseSerializedIdentity(IdemixBytes(steps_, "identity")).value().id_bytes; }

  // Signs with the random numbers 1, which only a test may do.
  std::string Sign(base::ByteView message) const {
    const auto point = [&](const char* name) {
      const std::string bytes = IdemixBytes(steps_, name);
      return idemix::G1At(bytes.substr(1, pairing::kNumberBytes), bytes.substr(1 + pairing::kNumberBytes)).value();
    };
    const idemix::Claims claims = idemix::Claims::Read(id_bytes()).value();
    const std::string h = idemix::HashModuloR({"sign", idemix::HashedForm(point("h_sk") + point("h_rand")), "\x04",
                                               claims.x, claims.y, IdemixBytes(steps_, "issuer_hash"), message});
    const std::string nonce(pairing::kNumberBytes, '\0');
    const std::string c = idemix::HashModuloR({h, nonce});
    return wire::FieldWriter()
        .Bytes(1, c)
        .Bytes(2, OnePlusProduct(c, IdemixBytes(steps_, "secret")))
        .Bytes(3, OnePlusProduct(c, IdemixBytes(steps_, "blinding")))
        .Bytes(4, nonce)
        .Take();
  }

 private:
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
    return pairing::ToBytes(pairing::Scalar::Reduce(result).words());
  }

  const nlohmann::json steps_ = ReadIdemixFile("steps.json");
};

}  // namespace grapevine::msp
