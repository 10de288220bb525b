#include "endorsement/simulation.h"

#include <fmt/format.h>

#include <utility>

#include "base/error_texts.h"
#include "common/policies.pb.h"
#include "crypto/hash.h"
#include "endorsement/interest.h"
#include "endorsement/key_metadata.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using state::StoredValue;

namespace {

std::string Describe(const std::optional<state::Version>& version) {
  if (!version) return "<nil>";
  return fmt::format("{{BlockNum: {}, TxNum: {}}}", version->block, version->transaction);
}

std::optional<state::Version> VersionOf(const std::optional<StoredValue>& value) {
  return value ? std::optional(value->version) : std::nullopt;
}

std::uint64_t SizeOfMetadata(ByteView metadata) {
  std::uint64_t bytes = 0;
  for (const auto& [name, value] : MetadataEntries(metadata)) bytes += SetSize::OfMetadata(name, value);
  return bytes;
}

}  // namespace

// ---- The public state

Result<std::optional<StoredValue>> Simulation::Get(ByteView name_space, ByteView key) {
  auto value = state_->Get(name_space, key);
  if (value) GRAPEVINE_TRY(AddRead(name_space, key, VersionOf(*value)));
  return value;
}

Result<void> Simulation::AddRead(ByteView name_space, ByteView key, const std::optional<state::Version>& version) {
  if (!records_reads_) return {};
  GRAPEVINE_TRY(size_.Read({name_space, {}, key}));
  sets_.Read(name_space, key, version);
  return {};
}

Result<void> Simulation::Put(ByteView name_space, ByteView key, ByteView value) {
  GRAPEVINE_TRY(BeginWrite(name_space, {}, key));
  GRAPEVINE_TRY(size_.Write({name_space, {}, key}, value));
  sets_.Write(name_space, key, value);
  return {};
}

Result<void> Simulation::PutMetadata(ByteView name_space, ByteView key, ByteView name, ByteView value) {
  GRAPEVINE_TRY(BeginWrite(name_space, {}, key));
  GRAPEVINE_TRY(size_.WriteMetadata({name_space, {}, key}, name, value));
  sets_.WriteMetadata(name_space, key, name, value);
  new_policies_[{std::string(name_space), "", std::string(key)}] = name == kPolicyEntry ? value : ByteView();
  return {};
}

// ---- Collections

Result<std::optional<StoredValue>> Simulation::GetPrivateHash(ByteView name_space, ByteView collection, ByteView key) {
  auto hashed = state_->Get(state::HashedNamespace(name_space, collection), crypto::Sha256(key).view());
  if (!hashed) return hashed;
  GRAPEVINE_TRY(size_.Read({name_space, collection, key}));
  sets_.ReadHashed(name_space, collection, key, VersionOf(*hashed));
  return hashed;
}

Result<std::optional<std::string>> Simulation::GetPrivate(ByteView name_space, ByteView collection, ByteView key) {
  GRAPEVINE_ASSIGN(const auto& hashed,
                   state_->Get(state::HashedNamespace(name_space, collection), crypto::Sha256(key).view()));
  std::optional<std::string> value;
  if (hashed) {
    GRAPEVINE_ASSIGN(auto&& held, state_->ReadPrivate(name_space, collection, key));
    if (!held || held->version != hashed->version) {
      return Fail(ErrorCode::kUnavailable, "{}. Public hash version = {}, Private data version = {}",
                  texts::kValueIsMissing, Describe(hashed->version),
                  Describe(held ? std::optional(held->version) : std::nullopt));
    }
    value = std::move(held->value);
  }
  GRAPEVINE_TRY(size_.Read({name_space, collection, key}));
  sets_.ReadHashed(name_space, collection, key, VersionOf(hashed));
  read_collections_.emplace(name_space, collection);
  return value;
}

Result<void> Simulation::PutPrivate(ByteView name_space, ByteView collection, ByteView key, ByteView value) {
  GRAPEVINE_TRY(BeginWrite(name_space, collection, key));
  GRAPEVINE_TRY(size_.Write({name_space, collection, key}, value));
  sets_.WritePrivate(name_space, collection, key, value, false);
  return {};
}

Result<void> Simulation::PurgePrivate(ByteView name_space, ByteView collection, ByteView key) {
  GRAPEVINE_TRY(BeginWrite(name_space, collection, key));
  GRAPEVINE_TRY(size_.Write({name_space, collection, key}, {}));
  sets_.WritePrivate(name_space, collection, key, {}, true);
  return {};
}

Result<void> Simulation::PutPrivateMetadata(ByteView name_space, ByteView collection, ByteView key, ByteView name,
                                            ByteView value) {
  GRAPEVINE_TRY(BeginWrite(name_space, collection, key));
  GRAPEVINE_TRY(size_.WriteMetadata({name_space, collection, key}, name, value));
  sets_.WritePrivateMetadata(name_space, collection, key, name, value);
  new_policies_[{std::string(name_space), std::string(collection), std::string(key)}] =
      name == kPolicyEntry ? value : ByteView();
  return {};
}

// ---- What excludes what

std::unexpected<base::Error> Simulation::Unsupported(const char* reason) const {
  return Fail(ErrorCode::kInvalid, "txid [{}]: unsuppored transaction. {}", transaction_id_, reason);
}

Result<void> Simulation::BeginWrite(ByteView name_space, ByteView collection, ByteView key) {
  if (has_private_query_) {
    return Unsupported("Transaction has already performed queries on pvt data. Writes are not allowed");
  }
  if (has_page_) return Unsupported("Transaction has already performed a paginated query. Writes are not allowed");
  GRAPEVINE_TRY(CheckSize());
  auto keys = written_.find(std::tuple(name_space, collection));
  if (keys == written_.end()) keys = written_.emplace(std::tuple(name_space, collection), KeyLog()).first;
  keys->second.Set(key);
  return {};
}

Result<void> Simulation::BeginPage() {
  if (!written_.empty()) return Unsupported("Paginated queries are supported only in a read-only transaction");
  has_page_ = true;
  return {};
}

Result<void> Simulation::BeginPrivateQuery() {
  if (!written_.empty()) return Unsupported("Queries on pvt data is supported only in a read-only transaction");
  has_private_query_ = true;
  return {};
}

// ---- The end

Result<SimulationResults> Simulation::Finish() const {
  GRAPEVINE_TRY(CheckSize());
  // No later write to the key could satisfy a policy that does not decode.
  for (const auto& [key, policy] : new_policies_) {
    if (auto decoded = wire::Decode<::common::SignaturePolicyEnvelope>(policy); !decoded) {
      const auto& [chaincode, collection, name] = key;
      // The error is logged, so it must not name a private key.
      const std::string subject =
          collection.empty() ? fmt::format("the key '{}'", name) : fmt::format("a key of collection '{}'", collection);
      return Fail(ErrorCode::kInvalid, "the endorsement policy that {} sets for {} does not decode: {}", chaincode,
                  subject, decoded.error().message);
    }
  }
  ReadWriteSetBuilder::Sets sets = sets_.Build();
  std::uint64_t metadata_bytes = 0;
  GRAPEVINE_ASSIGN(auto&& interest, Interest(sets.namespaces, metadata_bytes));
  if (size_.has_limit()) {
    const ReadWriteSetBuilder::Summaries summaries = sets_.MeasureSummaries();
    GRAPEVINE_TRY(size_.Check(metadata_bytes + summaries.bytes, summaries.replaced_bytes));
  }
  return SimulationResults{.results = std::move(sets.results),
                           .interest = std::move(interest),
                           .private_sets = std::move(sets.private_sets)};
}

Result<protos::ChaincodeInterest> Simulation::Interest(const std::vector<std::string>& namespaces,
                                                       std::uint64_t& metadata_bytes) const {
  InterestBuilder interest(namespaces);
  for (const auto& [place, keys] : written_) {
    const auto& [name_space, collection] = place;
    const std::string stored_in = collection.empty() ? name_space : state::HashedNamespace(name_space, collection);
    GRAPEVINE_ASSIGN(const auto& may_have_policies, state_->MayHaveMetadata(stored_in));
    if (!may_have_policies) {
      GRAPEVINE_TRY(interest.AddWrite(name_space, collection, {}));
      continue;
    }
    for (const KeyLog::Entry& write : keys.Sorted()) {
      const auto committed = collection.empty() ? state_->Get(stored_in, write.key)
                                                : state_->Get(stored_in, crypto::Sha256(write.key).view());
      if (!committed) return std::unexpected(committed.error());
      if (*committed && size_.has_limit()) metadata_bytes += SizeOfMetadata((*committed)->metadata);
      const auto policy = *committed ? FindPolicy((*committed)->metadata) : std::nullopt;
      GRAPEVINE_TRY(interest.AddWrite(name_space, collection, policy));
    }
  }
  for (const auto& [name_space, collection] : read_collections_) interest.AddRead(name_space, collection);
  return interest.Build();
}

}  // namespace grapevine::endorsement
