#include "couchdb/answers/set_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/characters.h"
#include "state/read_write_set.h"

namespace grapevine::couchdb_answers {

using base::ByteView;

namespace {

// These return one field, or nothing for its default value.
std::string TextField(ByteView name, ByteView bytes) {
  return bytes.empty() ? "" : fmt::format("{}:{} ", name, Quoted(bytes));
}
template <typename T>
std::string PlainField(ByteView name, T value) {
  return value == T() ? "" : fmt::format("{}:{} ", name, value);
}
std::string Nested(ByteView name, const std::string& fields) { return fmt::format("{}:<{}> ", name, fields); }

std::string ReadFields(ByteView key_name, const state::KeyRead& read) {
  if (!read.version) return TextField(key_name, read.key);
  return TextField(key_name, read.key) + Nested("version", PlainField("block_num", read.version->block) +
                                                               PlainField("tx_num", read.version->transaction));
}

std::string RangeLine(const state::RangeQuery& range) {
  std::string line = "Q " + TextField("start_key", range.start_key) + TextField("end_key", range.end_key) +
                     PlainField("itr_exhausted", range.exhausted);
  std::string fields;
  if (range.summary) {
    fields = PlainField("max_degree", range.summary->max_degree) + PlainField("max_level", range.summary->max_level);
    for (const ByteView hash : range.summary->hashes) fields += TextField("max_level_hashes", hash);
    return line + Nested("reads_merkle_hashes", fields);
  }
  for (const state::KeyRead& row : range.rows) fields += Nested("kv_reads", ReadFields("key", row));
  return fields.empty() ? line : line + Nested("raw_reads", fields);
}

std::string CollectionLine(const state::CollectionSet& collection) {
  std::string line = fmt::format("C {} {} ", collection.name, base::ToHex(collection.private_set_hash));
  for (const state::KeyRead& read : collection.reads) line += Nested("hashed_reads", ReadFields("key_hash", read));
  for (const state::KeyWrite& write : collection.writes) {
    line += Nested("hashed_writes", TextField("key_hash", write.key) + PlainField("is_delete", write.is_delete) +
                                        TextField("value_hash", write.value) + PlainField("is_purge", write.is_purge));
  }
  return line;
}

// The result borrows from `results`.
state::NamespaceSet PartOf(const std::string& results, const std::string& chaincode) {
  const state::ReadWriteSet set = state::ParseReadWriteSet(results).value();
  const auto part = std::ranges::find(set.namespaces, ByteView(chaincode), &state::NamespaceSet::name);
  return part == set.namespaces.end() ? state::NamespaceSet() : *part;
}

}  // namespace

std::string Quoted(ByteView bytes) {
  constexpr ByteView kMeanings = "\n\r\t\"\\";
  constexpr ByteView kEscapes = "nrt\"\\";
  std::string text = "\"";
  for (const char c : bytes) {
    if (const std::size_t at = kMeanings.find(c); at != ByteView::npos) {
      text += {'\\', kEscapes[at]};
    } else {
      text += c >= ' ' && c <= '~' ? std::string(1, c) : fmt::format("\\{:03o}", static_cast<unsigned char>(c));
    }
  }
  return text + '"';
}

std::string AsRecorded(ByteView text) {
  std::string recorded;
  while (!text.empty()) {
    const ByteView before = text;
    const bool is_character = base::TakeCharacter(text).has_value();
    recorded += is_character ? before.substr(0, before.size() - text.size()) : "\ufffd";
  }
  return recorded;
}

std::vector<std::string> LinesOf(const std::string& results, const std::string& chaincode) {
  const state::NamespaceSet part = PartOf(results, chaincode);
  std::vector<std::string> lines;
  for (const state::KeyRead& read : part.reads) {
    lines.push_back(
        fmt::format("R {} {}", read.key,
                    read.version ? fmt::format("{}.{}", read.version->block, read.version->transaction) : "-"));
  }
  for (const state::RangeQuery& range : part.range_queries) lines.push_back(RangeLine(range));
  for (const state::KeyWrite& write : part.writes) {
    lines.push_back(AsRecorded(fmt::format("W {} {} {}", write.key, write.is_delete, write.value)));
  }
  for (const state::CollectionSet& collection : part.collections) lines.push_back(CollectionLine(collection));
  return lines;
}

std::vector<std::string> WrittenKeys(const std::string& results, const std::string& chaincode) {
  const state::NamespaceSet part = PartOf(results, chaincode);
  std::vector<std::string> keys;
  for (const state::KeyWrite& write : part.writes) keys.push_back(Quoted(write.key));
  for (const state::MetadataWrite& write : part.metadata_writes) keys.push_back(Quoted(write.key));
  for (const state::CollectionSet& collection : part.collections) {
    for (const state::KeyWrite& write : collection.writes) keys.push_back(Quoted(write.key));
  }
  return keys;
}

std::map<std::string, std::uint64_t> BlocksRead(const std::vector<std::string>& lines) {
  constexpr ByteView kBlock = "\" version:<block_num:";
  std::map<std::string, std::uint64_t> blocks;
  for (const std::string& line : lines) {
    if (line.starts_with("R ") && !line.ends_with('-')) {
      const std::size_t end = line.rfind(' ');
      blocks[Quoted(line.substr(2, end - 2))] = std::stoull(line.substr(end));
    }
    if (!line.starts_with("Q ") && !line.starts_with("C ")) continue;
    for (std::size_t end = line.find(kBlock); end != std::string::npos; end = line.find(kBlock, end + 1)) {
      const std::size_t begin = line.find('"', line.rfind("_reads:<key", end));
      blocks[line.substr(begin, end + 1 - begin)] = std::stoull(line.substr(end + kBlock.size(), 20));
    }
  }
  return blocks;
}

}  // namespace grapevine::couchdb_answers
