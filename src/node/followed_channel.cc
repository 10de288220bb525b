#include "node/followed_channel.h"

#include <map>
#include <set>

#include "crypto/hash.h"
#include "follower/key_history.h"
#include "ledger/rwset/kvrwset/kv_rwset.pb.h"

namespace grapevine::node {

namespace {

// A view of the judged state, for use by one job.
class JudgedView final : public services::StateView {
 public:
  JudgedView(const follower::JudgedBlocks& blocks, const std::optional<privatedata::CommittedReader>& private_data)
      : blocks_(blocks), private_data_(private_data) {}

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override {
    return blocks_.state()->Get(name_space, key);
  }
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override {
    return blocks_.state()->Scan(name_space, start, end, visit);
  }
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override {
    return blocks_.state()->ExpiringAt(block);
  }
  base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const override {
    return follower::ReadKeyHistory(blocks_, chaincode, key);
  }

  base::Result<std::optional<std::string>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                       base::ByteView key) const override {
    const auto known = Get(state::HashedNamespace(chaincode, collection), crypto::Sha256(key).view());
    if (!known) return std::unexpected(known.error());
    if (!*known) return std::nullopt;
    const state::Version& version = (*known)->version;
    const auto set = ReadSet(version, chaincode, collection);
    if (!set) return std::unexpected(set.error());
    for (const ::kvrwset::KVWrite& write : set->writes()) {
      if (write.key() == key) return write.value();
    }
    return base::Fail(base::ErrorCode::kUnavailable, "this peer does not have the private data of block {}",
                      version.block);
  }

  // The world state knows the hashes of the keys, and which transactions have written them.
  base::Result<std::vector<std::string>> ListPrivate(base::ByteView chaincode, base::ByteView collection,
                                                     base::ByteView start, base::ByteView end) const override {
    std::map<state::Version, std::set<std::string>> hashes;
    const auto scanned =
        Scan(state::HashedNamespace(chaincode, collection), {}, {}, [&](base::ByteView hash, const auto& value) {
          hashes[value.version].emplace(hash);
          return true;
        });
    if (!scanned) return std::unexpected(scanned.error());
    std::set<std::string> keys;
    for (const auto& [version, written] : hashes) {
      const auto set = ReadSet(version, chaincode, collection);
      if (!set) return std::unexpected(set.error());
      for (const ::kvrwset::KVWrite& write : set->writes()) {
        const bool is_wanted = write.key() >= start && write.key() < end;
        if (is_wanted && written.contains(std::string(crypto::Sha256(write.key()).view()))) keys.insert(write.key());
      }
    }
    return std::vector(keys.begin(), keys.end());
  }

 private:
  // Empty if it is not here.
  base::Result<::kvrwset::KVRWSet> ReadSet(const state::Version& version, base::ByteView chaincode,
                                           base::ByteView collection) const {
    ::kvrwset::KVRWSet writes;
    if (!private_data_) return writes;
    if (!private_data_->IsOpen()) {
      return base::Fail(base::ErrorCode::kUnavailable, "the store of private data is being opened");
    }
    const auto set = private_data_->Read({.block = version.block,
                                          .transaction = version.transaction,
                                          .chaincode = std::string(chaincode),
                                          .collection = std::string(collection)});
    if (!set) return std::unexpected(set.error());
    if (*set) writes.ParseFromString(**set);
    return writes;
  }

  const follower::JudgedBlocks& blocks_;
  const std::optional<privatedata::CommittedReader>& private_data_;
};

}  // namespace

bool FollowedChannel::Refresh() {
  if (follower_.height() < height_) return false;
  height_ = follower_.height();
  config_ = follower_.config();
  config_number_ = follower_.config_number();
  return true;
}

base::Handle FollowedChannel::ReadState(services::StateJob job, services::Done<base::Bytes> done) {
  return follower_.Read(
      [job = std::move(job),
       private_data = private_data_](const follower::JudgedBlocks& blocks) mutable -> base::Result<base::Bytes> {
        if (blocks.state() == nullptr) return base::Fail(base::ErrorCode::kUnavailable, "the world state is not open");
        return job(JudgedView(blocks, private_data));
      },
      std::move(done));
}

}  // namespace grapevine::node
