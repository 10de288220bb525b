// Commit hashes cover exactly what peers agree on.
#include "state/commit_hash.h"

#include <gtest/gtest.h>

#include "crypto/hash.h"
#include "state/block_step.h"
#include "state/memory_state.h"

namespace grapevine::state {
namespace {

std::string Hashed(const std::string& hex, const std::string& previous = "") {
  return crypto::Sha256({base::FromHex(hex).value(), previous}).ToHex();
}

std::string HashOfUpdates(const UpdateBatch& updates, const std::string& codes = std::string(1, '\0'),
                          const std::string& previous = "") {
  return base::ToHex(CommitHash(codes, updates, previous));
}

TEST(CommitHash, CoversCodesUpdatesAndWhatWasBefore) {
  UpdateBatch updates;
  updates["cc"].keys.Set("a", {{1, 0}, "1", "metadata does not count"});
  EXPECT_EQ(HashOfUpdates(updates), Hashed("01000a0f0a0263631a01612a013132030101"
                                           "00"));
  updates["cc"].keys.Set("a", {{300, 1}, "", ""});
  EXPECT_EQ(HashOfUpdates(updates, "\x0b", "before"), Hashed("010b0a100a0263631a016120013205"
                                                             "02012c0101",
                                                             "before"));
}

TEST(CommitHash, NamesNamespaceAndCollectionWhereTheyBegin) {
  UpdateBatch updates;
  updates[""].keys.Set("CHANNEL_CONFIG_ENV_BYTES", {{1, 0}, "left out", ""});
  updates["a"].collections["c"].Set("k", {{1, 0}, "v", ""});
  updates["a"].collections["c"].Set("l", {{1, 0}, "v", ""});
  updates["B"].keys.Set("k", {{1, 0}, "v", ""});
  updates["B"].collections["c"].Set("k", {{1, 0}, "v", ""});
  EXPECT_EQ(HashOfUpdates(updates), Hashed("0100"
                                           "0a0e0a01421a016b2a01763203010100"
                                           "0a0e1201631a016b2a01763203010100"
                                           "0a110a01611201631a016b2a01763203010100"
                                           "0a0b1a016c2a01763203010100"));
}

class ConfigurationBlock : public ::testing::Test {
 protected:
  std::string HashOfBlock(std::uint64_t number, const std::string& previous) {
    const CheckedBlock block{
        number, "hash", {{.code = kValid, .results = nullptr, .configuration = "configuration"}}, previous};
    const auto changes = ApplyBlock(block, MemoryState(), StateDatabase::kCouchDb, nullptr);
    EXPECT_EQ(changes->codes, std::string(1, '\0'));
    EXPECT_EQ(changes->updates.at("").keys.Find("CHANNEL_CONFIG_ENV_BYTES").value().value, "configuration");
    EXPECT_TRUE(changes->history.empty());
    return base::ToHex(changes->commit_hash);
  }
};

TEST_F(ConfigurationBlock, ChangesTheHashOnlyByItsCodes) {
  EXPECT_EQ(HashOfBlock(7, "before"), Hashed("0100", "before"));
}

TEST_F(ConfigurationBlock, HashesBeginWithBlockOne) {
  EXPECT_EQ(HashOfBlock(0, ""), "");
  EXPECT_EQ(HashOfBlock(1, ""), Hashed("0100"));
  EXPECT_EQ(HashOfBlock(2, ""), "");  // that before is not known
}

}  // namespace
}  // namespace grapevine::state
