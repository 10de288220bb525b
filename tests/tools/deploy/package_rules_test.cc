// The tools make no package that Fabric 3.1.6 refuses, and say so of a finished one.
#include "client/package_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <filesystem>
#include <string>

#include "chaincode/archive.h"
#include "client/source_files.h"
#include "client/temporary_folder.h"
#include "client/user_json.h"
#include "deploy/folder_package.h"
#include "dev/dev_files.h"

namespace grapevine::tools {
namespace {

using ::testing::HasSubstr;

template <typename T>
std::string RefusalOfPackageRule(const base::Result<T>& result) {
  return result ? "" : result.error().message;
}

std::string RefusalOfFinishedPackage(const std::string& metadata) {
  const std::string bytes = PackChaincode(metadata, {{"src/a", "a"}}).value();
  return RefusalOfPackageRule(CheckFabricInstalls(bytes, chaincode::ParsePackage(bytes).value()));
}

TEST(PackageRules, TheSizeIsThatOfTheWrittenArchive) {
  for (const std::size_t name : {1U, 100U, 101U, 511U, 512U}) {
    for (const std::size_t content : {0U, 1U, 512U, 513U}) {
      const PackedFiles files = {{std::string(name, 'n'), std::string(content, 'c')}, {"folder/", ""}};
      EXPECT_EQ(chaincode::MeasureArchive(PackArchive(files).value()), UnpackedSizeOf(files)) << name << " " << content;
    }
  }
}

TEST(PackageRules, HeadersCountAgainstTheLimit) {
  constexpr std::size_t kHeaderAndEnd = 1536;
  PackedFiles files;
  files["src/large"].resize(kFabricMaxUnpackedBytes - kHeaderAndEnd);
  EXPECT_EQ(RefusalOfPackageRule(CheckUnpackedSize(files)), "");
  files["src/empty"] = "";
  EXPECT_THAT(RefusalOfPackageRule(PackChaincode("{}", files)),
              ::testing::AllOf(HasSubstr("unpacks to 268435968 bytes, and Fabric's limit is 268435456 (256 MiB)"),
                               HasSubstr("largest file is src/large")));
}

TEST(PackageRules, TheCheckOfAFolderNamesTheLimit) {
  const auto folder = TemporaryFolder::Make("large").value();
  const std::string source = folder->path() + "/source";
  ASSERT_TRUE(PutFile(source + "/pom.xml", "") && PutFile(source + "/data", ""));
  std::filesystem::resize_file(source + "/data", kFabricMaxUnpackedBytes);
  ASSERT_TRUE(ListFolderPackage(source, folder->path()));
  EXPECT_THAT(ReadPlainFile(folder->path() + check::kPackageList, "the list").value(),
              ::testing::AllOf(::testing::StartsWith("problem "), HasSubstr("(256 MiB)")));
}

TEST(PackageRules, MetadataThatOnlyGrapevineReadsIsNamed) {
  EXPECT_EQ(RefusalOfFinishedPackage(R"({"type": "node", "label": "a", "path": null, "Other": 1})"), "");
  EXPECT_THAT(RefusalOfFinishedPackage(R"({"type": "node", "Label": "a"})"), HasSubstr(R"("label" once, in small)"));
  EXPECT_THAT(RefusalOfFinishedPackage(R"({"TYPE": "node", "label": "a"})"), HasSubstr(R"("type")"));
  EXPECT_THAT(RefusalOfFinishedPackage(R"({"type": "node", "label": "a", "path": 1})"), HasSubstr(R"("path")"));
  EXPECT_THAT(RefusalOfFinishedPackage(R"({"label": "a", "label": "a"})"), HasSubstr("'label' twice"));
  EXPECT_THAT(RefusalOfFinishedPackage("\xef\xbb\xbf{\"label\": \"a\"}"), HasSubstr("byte-order mark"));
  EXPECT_THAT(RefusalOfFinishedPackage("{\"label\": \"a\", \"path\": \"M\xfcller\"}"), HasSubstr("UTF-8"));
}

TEST(PackageRules, JsonIsAsStrictAsInGo) {
  const auto nested = [](std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); };
  EXPECT_TRUE(ParseStrictJson(R"({"a": {"a": 1, "b": [{"a": 1}, {"a": 2}]}, "b": 1, "A": 1})"));
  EXPECT_TRUE(ParseStrictJson(nested(10'000)));
  EXPECT_THAT(RefusalOfPackageRule(ParseStrictJson(nested(10'001))), HasSubstr("10000 levels"));
  EXPECT_THAT(RefusalOfPackageRule(ParseStrictJson(R"({"a": {"b": 1}, "\u0061": 2})")), HasSubstr("'a' twice"));
  EXPECT_THAT(RefusalOfPackageRule(ParseStrictJson(std::string("{}\0x", 4))), HasSubstr("zero byte"));
  for (const char* wrong : {R"("\ud800")", "1e999", "{} x", ""}) EXPECT_FALSE(ParseStrictJson(wrong)) << wrong;
}

TEST(PackageRules, AnIndexLiesInTheFolderOfAPossibleCollection) {
  const auto is_packed = [](const std::string& place) {
    return CheckIndexFile("META-INF/statedb/couchdb/" + place, R"({"index": {"fields": ["a"]}})").has_value();
  };
  for (const char* place : {"indexes/a.json", "indexes/b/a.json", "collections/_implicit_org_A-1/indexes/a.json"})
    EXPECT_TRUE(is_packed(place)) << place;
  for (const char* place : {"a.json", "indexes/a.txt", "collections/a.json", "collections/indexes/a.json",
                            "collections/a.b/indexes/a.json", "collections/a/b/indexes/a.json"})
    EXPECT_FALSE(is_packed(place)) << place;
}

}  // namespace
}  // namespace grapevine::tools
