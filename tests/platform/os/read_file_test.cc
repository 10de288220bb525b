#include "os/read_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "runtime/peer_world.h"

namespace grapevine::runtime {
namespace {

TEST(ReadFileTest, AFileOrADeviceBeyondTheBoundIsRefusedByName) {
  constexpr FileBound kBound{std::size_t{1} << 20, "notes"};
  const test::PeerWorld world;
  const std::filesystem::path path = world.folder / "file";
  std::ofstream(path) << "text";
  std::filesystem::resize_file(path, kBound.max_bytes);
  EXPECT_EQ(ReadFile(path, "the note", kBound).value_or("").size(), kBound.max_bytes);
  std::filesystem::resize_file(path, kBound.max_bytes + 1);
  for (const std::string& name : {path.string(), std::string("/dev/zero")}) {
    const auto content = ReadFile(name, "the note", kBound);
    ASSERT_FALSE(content);
    EXPECT_EQ(content.error().code, base::ErrorCode::kExhausted);
    EXPECT_EQ(content.error().message, "the note '" + name + "' is too long: the limit for notes is 1 MiB");
  }
}

}  // namespace
}  // namespace grapevine::runtime
