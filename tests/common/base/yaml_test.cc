// Merge keys, as Fabric's configuration files use them.
#include "base/yaml.h"

#include <gtest/gtest.h>

#include <string>

#include "base/yaml_tree.h"

namespace grapevine::base {
namespace {

std::string Flat(const std::string& text) {
  YAML::Emitter out;
  out.SetMapFormat(YAML::Flow);
  out.SetSeqFormat(YAML::Flow);
  out << LoadYaml(text).root["out"];
  return out.c_str();
}

TEST(LoadYaml, MergeKeysStandForTheirEntries) {
  const std::string parts = "a: &a {x: 1, y: {z: 2}}\nb: &b {x: 3, w: 4}\n";
  EXPECT_EQ(Flat(parts + "out: {<<: *a}"), "{x: 1, y: {z: 2}}");
  EXPECT_EQ(Flat(parts + "out: {<<: *a, x: 9}"), "{x: 9, y: {z: 2}}") << "what it says itself goes first";
  EXPECT_EQ(Flat(parts + "out: {x: 9, <<: *a}"), "{x: 9, y: {z: 2}}") << "wherever it stands";
  EXPECT_EQ(Flat(parts + "out: {<<: *a, y: {}}"), "{y: {}, x: 1}") << "whole values, not parts of them";
  EXPECT_EQ(Flat(parts + "out: {<<: [*a, *b]}"), "{x: 1, y: {z: 2}, w: 4}") << "the first goes first";
  EXPECT_EQ(Flat(parts + "out: {<<: {x: 5}}"), "{x: 5}");
  EXPECT_EQ(Flat(parts + "out: {v: {<<: *a}}"), "{v: {x: 1, y: {z: 2}}}");
  EXPECT_EQ(Flat(parts + "c: &c {<<: *a, u: 6}\nout: {<<: *c}"), "{u: 6, x: 1, y: {z: 2}}");
  EXPECT_EQ(Flat(parts + "out: [{<<: *b}, 7]"), "[{x: 3, w: 4}, 7]");
  EXPECT_EQ(Flat("out: {\"<<\": 1}"), "{<<: 1}") << "in quotes it is a key like others";
}

TEST(LoadYaml, ValuesThatStandInSeveralPlacesAreKnown) {
  const std::string text = "a: &a {x: 1}\nb: *a\nc: {y: 2}\n";
  EXPECT_EQ(LoadYaml(text).repeated, std::set<int>{static_cast<int>(text.find('&'))});
  EXPECT_TRUE(LoadYaml("a: 1\nb: [1, {}]\n").repeated.empty());
}

TEST(LoadYaml, OnlyKeysWithValuesCanBeMerged) {
  for (const char* text : {"a: &a 1\nout: {<<: *a}", "out: {<<: [1]}", "out: {<<: }"}) {
    try {
      LoadYaml(text);
      ADD_FAILURE() << text;
    } catch (const YAML::Exception& error) {
      EXPECT_EQ(error.msg, "<< takes keys with values, as *defaults, or a list of such") << text;
    }
  }
}

// Each node is taken once: 10^9 values otherwise.
TEST(LoadYaml, LinesThatEndWithCarriageReturnsAreNotTakenForOneComment) {
  EXPECT_THROW(LoadYaml("# settings\ra: 1\r"), YAML::Exception);
  EXPECT_THROW(ParseYamlTree("# settings\ra: 1\r"), YamlError);
}

TEST(LoadYaml, AliasesOfAliasesCostNothing) {
  std::string text = "a0: &a0 {x: 1}\n";
  for (int i = 1; i < 10; ++i) {
    const std::string alias = "*a" + std::to_string(i - 1);
    text += "a" + std::to_string(i) + ": &a" + std::to_string(i) + " [";
    for (int j = 0; j < 9; ++j) text += alias + ", ";
    text += alias + "]\n";
  }
  EXPECT_EQ(LoadYaml(text).root.size(), 10U);
  EXPECT_EQ(LoadYaml("a: &a {b: *a, <<: *a}").root.size(), 1U) << "one that contains itself";
}

}  // namespace
}  // namespace grapevine::base
