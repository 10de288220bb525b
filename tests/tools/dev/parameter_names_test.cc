#include "dev/page/parameter_names.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>

#include "client/temporary_folder.h"

namespace grapevine::tools {
namespace {

// Returns the names that the parameters of Shop's function Sell get from the files.
std::string NamesOfSell(const std::vector<const char*>& given, const std::map<std::string, std::string>& files) {
  const auto folder = TemporaryFolder::Make("names").value();
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = folder->path() + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  const nlohmann::json::json_pointer function("/contracts/Shop/transactions/0");
  nlohmann::json metadata;
  metadata[function]["name"] = "Sell";
  for (const char* name : given) metadata[function]["parameters"].push_back({{"name", name}});
  metadata = nlohmann::json::parse(NameParameters(metadata.dump(), folder->path()));
  std::string names;
  for (const auto& parameter : metadata[function]["parameters"])
    names += (names.empty() ? "" : " ") + parameter.value("name", "");
  return names;
}

TEST(ParameterNamesTest, ReadsMethodsInGo) {
  const auto names = [](const char* text) { return NamesOfSell({"param0", "param1"}, {{"shop/a.go", text}}); };
  EXPECT_EQ(names("func (*Shop) Sell(ctx api.Context, id, owner string) error {"), "id owner");
  EXPECT_EQ(names("func (s Shop) Sell(\n ids []string, // a, b\n prices map[string]int,\n) {"), "ids prices");
  EXPECT_EQ(names("func (s *Shop) Sell(_ Context, _ string, to *Owner) {"), "param0 to");
  EXPECT_EQ(names("func (s *Shop) Sell(Context, string, []int) {"), "param0 param1");
  EXPECT_EQ(names("func Sell(a, b string) {}\n// func (s *Shop) Sell(c, d string) {"), "param0 param1");
  EXPECT_EQ(names("func (s *Shop) Sell(ctx Context, id, owner string"), "param0 param1");
}

TEST(ParameterNamesTest, ReadsMethodsInJavaScript) {
  const auto names = [](const char* text) { return NamesOfSell({"arg0", "arg1"}, {{"lib/a.js", text}}); };
  EXPECT_EQ(names("class Shop { async Sell(ctx, id, owner) { await Sell(ctx, a, b); } }"), "id owner");
  EXPECT_EQ(names("class Shop { Sell(ctx, id, owner, note = f(1, ')'), last) {} }"), "id owner");
  EXPECT_EQ(names("class Shop { Sell({stub}, [a, b], owner, ...rest) {} } function Sell(c, d, e) {}"), "arg0 owner");
}

TEST(ParameterNamesTest, PrefersTheContractsClassAndDoesNotGuess) {
  const auto names = [](const char* file, const char* text) {
    return NamesOfSell({"arg0", "declared"}, {{"base.js", "class Base { Sell(ctx, id, x) {} }"}, {file, text}});
  };
  EXPECT_EQ(names("a.js", "class Shop { Sell(ctx, key, x) {} }"), "key declared");
  EXPECT_EQ(names("a.js", "class Other { Sell(ctx, key, x) {} }"), "arg0 declared");
  EXPECT_EQ(names("node_modules/a.js", "class Shop { Sell(ctx, key, x) {} }"), "id declared");
}

TEST(ParameterNamesTest, LeavesMalformedMetadataAlone) {
  for (const char* text : {R"("arg0")", R"({"arg0")", R"({"contracts":{"arg0":1}})"})
    EXPECT_EQ(NameParameters(text, ""), text);
}

}  // namespace
}  // namespace grapevine::tools
