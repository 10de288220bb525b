// Indexes of CouchDB are found where Fabric's peers look for them.
#include "chaincode/index_files.h"

#include <gtest/gtest.h>

#include "chaincode/archives.h"

namespace grapevine::chaincode::testing {
namespace {

TEST(IndexFiles, AreFoundForTheStateAndForCollections) {
  const std::string code =
      MakeArchive({{.name = "connection.json", .content = "{}"},
                   {.name = "META-INF/statedb/couchdb/indexes/owner.json", .content = "1"},
                   {.name = "./META-INF/statedb/couchdb/indexes/a.json", .content = "2"},
                   {.name = "META-INF/statedb/couchdb/collections/secret/indexes/b.json", .content = "3"},
                   {.name = "META-INF/statedb/couchdb/indexes/readme.txt", .content = "4"},
                   {.name = "META-INF/statedb/couchdb/collections/b.json", .content = "5"},
                   {.name = "src/META-INF/statedb/couchdb/indexes/c.json", .content = "6"}});
  const auto files =
      ReadIndexFiles(MakeArchive({{.name = "metadata.json", .content = R"({"type":"ccaas","label":"l"})"},
                                  {.name = "code.tar.gz", .content = code}}));
  ASSERT_TRUE(files);
  EXPECT_EQ(*files, (IndexFiles{{{"", "a.json"}, "2"}, {{"", "owner.json"}, "1"}, {{"secret", "b.json"}, "3"}}));
  EXPECT_FALSE(ReadIndexFiles("no package"));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
