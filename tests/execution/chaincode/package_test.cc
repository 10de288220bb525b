#include "chaincode/package.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/archives.h"
#include "crypto/hash.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::HasSubstr;

const std::string kMetadata = R"({"type":"ccaas","label":"basic_1.0"})";

std::string RefusalOf(const std::string& package) {
  const auto parsed = ParsePackage(package);
  return parsed ? "none" : parsed.error().message;
}

TEST(Package, HasAnIdByItsBytes) {
  const std::string bytes = MakePackage("basic_1.0", "{}");
  const Package package = ParsePackage(bytes).value();
  EXPECT_EQ(package.id, "basic_1.0:" + crypto::Sha256(bytes).ToHex());
  EXPECT_EQ(package.metadata.type, "ccaas");
  EXPECT_EQ(ReadCodeFile(package.code, "connection.json").value(), "{}");
}

TEST(Package, IsReadHoweverItWasSaved) {
  const std::string code = MakeArchive({{.name = "./connection.json", .content = "{}"}});
  const Package package = ParsePackage(MakeArchive({{.name = "code.tar.gz", .content = code},
                                                    {.name = "readme.txt", .content = "text"},
                                                    {.name = "metadata.json", .content = "\xef\xbb\xbf" + kMetadata}}))
                              .value();
  EXPECT_EQ(package.metadata.label, "basic_1.0");
  EXPECT_EQ(ReadCodeFile(package.code, "connection.json").value(), "{}");
}

TEST(Package, DeeplyNestedMetadataDoesNotOverflowTheStack) {
  const std::string metadata = R"({"x":)" + std::string(200'000, '[') + std::string(200'000, ']') + R"(,"label":"a"})";
  const auto package = ParsePackage(MakeArchive({{.name = "code.tar.gz", .content = MakeArchive({{.name = "a"}})},
                                                 {.name = "metadata.json", .content = metadata}}));
  EXPECT_EQ(package.value().metadata.label, "a");
}

TEST(Package, MayHaveTextOfAWindowsCodePage) {
  const std::string metadata = "{\"label\": \"a\", \"path\": \"Z\xfcrich/\u00fc\"}";
  const auto package = ParsePackage(MakeArchive({{.name = "code.tar.gz", .content = MakeArchive({{.name = "a"}})},
                                                 {.name = "metadata.json", .content = metadata}}));
  EXPECT_EQ(package.value().metadata.path, "Z\ufffdrich/\u00fc");
}

TEST(Package, SaysWhatIsWrong) {
  const std::string code = MakeArchive({{.name = "connection.json", .content = "{}"}});
  EXPECT_THAT(RefusalOf("text that is no archive"), HasSubstr("gzip"));
  EXPECT_THAT(RefusalOf(MakeArchive({{.name = "metadata.json", .content = kMetadata}})), HasSubstr("code package"));
  EXPECT_THAT(RefusalOf(MakeArchive({{.name = "code.tar.gz", .content = code}})), HasSubstr("missing metadata.json"));
  EXPECT_THAT(RefusalOf(MakeArchive({{.name = "metadata.json", .type = AE_IFLNK, .link = "/etc/passwd"}})),
              HasSubstr("not a regular file"));
  EXPECT_THAT(RefusalOf(MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas","label":"a b"})"},
                                     {.name = "code.tar.gz", .content = code}})),
              HasSubstr("invalid label 'a b'"));
  EXPECT_THAT(RefusalOf(MakeArchive(
                  {{.name = "metadata.json", .content = kMetadata}, {.name = "code.tar.gz", .content = "text"}})),
              HasSubstr("code package"));
  const std::string whole = MakePackage("a", "{}");
  EXPECT_NE(RefusalOf(whole.substr(0, whole.size() / 2)), "none");
}

TEST(Package, CodeStaysInsideOfIt) {
  const Entry good{.name = "connection.json", .content = "{}"};
  const auto error = [&](const Entry& entry) {
    const auto file = ReadCodeFile(MakeArchive({entry, good}), "connection.json");
    return file ? "none" : file.error().message;
  };
  EXPECT_EQ(error({.name = "folder/file", .content = "text"}), "none");
  EXPECT_EQ(error({.name = "a..b/..c", .content = "text"}), "none");
  EXPECT_THAT(error({.name = "../outside", .content = "text"}), HasSubstr("leads out"));
  EXPECT_THAT(error({.name = "a/../../outside", .content = "text"}), HasSubstr("leads out"));
  EXPECT_THAT(error({.name = "/outside", .content = "text"}), HasSubstr("leads out"));
  EXPECT_THAT(error({.name = "link", .type = AE_IFLNK, .link = "connection.json"}), HasSubstr("neither a file"));
}

TEST(Package, NamesOfMetadataAreReadInAnyCase) {
  const auto package = ParsePackage(
      MakeArchive({{.name = "metadata.json", .content = R"({"Path": "", "Type": "ccaas", "Label": "a_1"})"},
                   {.name = "code.tar.gz", .content = MakeArchive({{.name = "file"}})}}));
  ASSERT_TRUE(package) << package.error().message;
  EXPECT_EQ(package->metadata.type, "ccaas");
  EXPECT_EQ(package->metadata.label, "a_1");
}

// The label is part of the package id, so it must be the one that Fabric's peers find.
TEST(Package, TheLastLabelThatIsNotNullCounts) {
  const auto label = [](const std::string& members) {
    const auto package =
        ParsePackage(MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas",)" + members + "}"},
                                  {.name = "code.tar.gz", .content = MakeArchive({{.name = "file"}})}}));
    return package ? package->metadata.label : package.error().message;
  };
  EXPECT_EQ(label(R"("label":"a","Label":"b","label":"c")"), "c");
  EXPECT_EQ(label(R"("label":"a","label":null)"), "a");
  EXPECT_EQ(label(R"("label":"a","Label":"b","label":null)"), "b");
}

TEST(Package, ADescriptionThatUnpacksToMegabytesIsRefused) {
  const std::string huge(5 << 20, ' ');
  EXPECT_THAT(ParsePackage(MakeArchive({{.name = "metadata.json", .content = huge}})).error().message,
              HasSubstr("'metadata.json' unpacks to more than"));
  EXPECT_THAT(
      ReadCodeFile(MakeArchive({{.name = "connection.json", .content = huge}}), "connection.json").error().message,
      HasSubstr("'connection.json' unpacks to more than"));
}

TEST(Package, LargeFilesAreUnpackedInParts) {
  std::vector<std::string> parts;
  const auto take = [&](const CodeEntry& entry) -> base::Result<void> {
    parts.push_back(entry.path + (entry.continues ? "+" : "=") + entry.content);
    return {};
  };
  ASSERT_TRUE(UnpackCode(MakeArchive({{.name = "a", .content = "0123456789"}, {.name = "b"}}), take, 4));
  EXPECT_THAT(parts, ::testing::ElementsAre("a=0123", "a+4567", "a+89", "b="));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
