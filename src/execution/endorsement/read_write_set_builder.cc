#include "endorsement/read_write_set_builder.h"

#include <set>
#include <utility>

#include "crypto/hash.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::ByteView;
using wire::FieldWriter;

namespace {

std::string HashOf(ByteView bytes) { return crypto::Sha256(bytes).ToString(); }

std::string VersionField(FieldWriter read, const std::optional<state::Version>& version) {
  if (version) read.Element(2, FieldWriter().Integer(1, version->block).Integer(2, version->transaction).Take());
  return read.Take();
}

std::string MetadataEntry(ByteView name, ByteView value) { return FieldWriter().Bytes(1, name).Bytes(2, value).Take(); }

void AddAll(std::uint32_t number, const KeyLog& entries, FieldWriter& writer) {
  for (const auto& [key, entry] : entries.Sorted()) writer.Element(number, entry);
}

// Returns the size of a kvrwset.KVWrite.
std::size_t SizeOfWrite(const KeyLog::Entry& write) {
  constexpr std::size_t kDeletionBytes = 2;
  return (write.key.empty() ? 0 : wire::ElementSize(1, write.key.size())) +
         (write.content.empty() ? kDeletionBytes : wire::ElementSize(3, write.content.size()));
}

std::size_t SizeOfWrites(const std::vector<KeyLog::Entry>& writes) {
  std::size_t bytes = 0;
  for (const KeyLog::Entry& write : writes) bytes += wire::ElementSize(3, SizeOfWrite(write));
  return bytes;
}

void AddWrites(const std::vector<KeyLog::Entry>& writes, FieldWriter& rwset) {
  for (const KeyLog::Entry& write : writes) {
    rwset.Header(3, SizeOfWrite(write));
    rwset.Bytes(1, write.key).Integer(2, write.content.empty() ? 1 : 0).Bytes(3, write.content);
  }
}

}  // namespace

// ---- Ranges

void RangeRecord::Add(ByteView key, const state::Version& version) {
  end_ = key;
  tree_.Add(key, version);
  unhashed_bytes_ += SetSize::OfRow(key);
  const std::uint64_t hashed = ++count_ % (kMaxDegree + 1) == 0 ? std::exchange(unhashed_bytes_, 0) : 0;
  if (size_ != nullptr) size_->Add(SetSize::OfRow(key), hashed);
  if (has_summary()) {
    rows_.clear();
  } else {
    rows_ += FieldWriter().Element(1, VersionField(std::move(FieldWriter().Bytes(1, key)), version)).Take();
  }
}

void RangeRecord::Exhaust(ByteView end) {
  exhausted_ = true;
  end_ = end;
}

std::string RangeRecord::Bounds() const {
  return FieldWriter().Bytes(1, start_).Bytes(2, end_).Integer(3, exhausted_ ? 1 : 0).Take();
}

std::string RangeRecord::Summary() const {
  state::MerkleTree tree = tree_;
  tree.Finish();
  FieldWriter summary;
  summary.Integer(1, kMaxDegree).Integer(2, tree.level());
  for (const std::string& hash : tree.hashes()) summary.Element(3, hash);
  return summary.Take();
}

std::string RangeRecord::Serialize() const {
  std::string info = Bounds();
  if (has_summary()) {
    info += FieldWriter().Element(5, Summary()).Take();
  } else if (count_ > 0) {
    info += FieldWriter().Element(4, rows_).Take();
  }
  return info;
}

// ---- Collecting

ReadWriteSetBuilder::Namespace& ReadWriteSetBuilder::At(ByteView name_space) {
  const auto found = namespaces_.find(name_space);
  return found != namespaces_.end() ? found->second : namespaces_[std::string(name_space)];
}

ReadWriteSetBuilder::Collection& ReadWriteSetBuilder::At(ByteView name_space, ByteView collection) {
  auto& collections = At(name_space).collections;
  const auto found = collections.find(collection);
  return found != collections.end() ? found->second : collections[std::string(collection)];
}

void ReadWriteSetBuilder::Read(ByteView name_space, ByteView key, const std::optional<state::Version>& version) {
  At(name_space).reads.Set(key, VersionField(std::move(FieldWriter().Bytes(1, key)), version));
}

void ReadWriteSetBuilder::Write(ByteView name_space, ByteView key, ByteView value) {
  At(name_space).values.Set(key, value);
}

void ReadWriteSetBuilder::WriteMetadata(ByteView name_space, ByteView key, ByteView name, ByteView value) {
  At(name_space).metadata_writes.Set(key, FieldWriter().Bytes(1, key).Element(2, MetadataEntry(name, value)).Take());
}

RangeRecord& ReadWriteSetBuilder::OpenRange(ByteView name_space, ByteView start, SetSize* size) {
  At(name_space);
  return ranges_.emplace_back(name_space, start, size);
}

void ReadWriteSetBuilder::ReadHashed(ByteView name_space, ByteView collection, ByteView key,
                                     const std::optional<state::Version>& version) {
  At(name_space, collection).reads.Set(key, VersionField(std::move(FieldWriter().Bytes(1, HashOf(key))), version));
}

void ReadWriteSetBuilder::WritePrivate(ByteView name_space, ByteView collection, ByteView key, ByteView value,
                                       bool is_purge) {
  Collection& at = At(name_space, collection);
  const std::uint64_t is_delete = value.empty() ? 1 : 0;
  at.private_writes.Set(key, FieldWriter().Bytes(1, key).Integer(2, is_delete).Bytes(3, value).Take());
  at.writes.Set(key, FieldWriter()
                         .Bytes(1, HashOf(key))
                         .Integer(2, is_delete)
                         .Bytes(3, value.empty() ? std::string() : HashOf(value))
                         .Integer(4, is_purge ? 1 : 0)
                         .Take());
}

void ReadWriteSetBuilder::WritePrivateMetadata(ByteView name_space, ByteView collection, ByteView key, ByteView name,
                                               ByteView value) {
  Collection& at = At(name_space, collection);
  at.private_metadata_writes.Set(key, FieldWriter().Bytes(1, key).Take());
  at.metadata_writes.Set(key, FieldWriter().Bytes(1, HashOf(key)).Element(2, MetadataEntry(name, value)).Take());
}

// ---- Building

ReadWriteSetBuilder::Summaries ReadWriteSetBuilder::MeasureSummaries() const {
  Summaries summaries;
  std::set<std::pair<std::string, std::string>> known;
  for (const RangeRecord& range : ranges_) {
    if (!range.has_summary()) continue;
    summaries.replaced_bytes += range.unhashed_bytes();
    if (known.emplace(range.name_space(), range.Bounds()).second) summaries.bytes += range.Summary().size();
  }
  return summaries;
}

ReadWriteSetBuilder::Sets ReadWriteSetBuilder::Build() const {
  Sets sets;
  FieldWriter results;
  for (const auto& [name, entries] : namespaces_) {
    FieldWriter reads;
    AddAll(1, entries.reads, reads);
    std::set<std::string> bounds;
    for (const RangeRecord& range : ranges_) {
      if (range.name_space() == name && bounds.insert(range.Bounds()).second) reads.Element(2, range.Serialize());
    }
    const std::vector<KeyLog::Entry> writes = entries.values.Sorted();
    FieldWriter metadata;
    AddAll(4, entries.metadata_writes, metadata);
    FieldWriter collections;
    for (const auto& [collection, of] : entries.collections) {
      FieldWriter private_set;
      AddAll(3, of.private_writes, private_set);
      AddAll(4, of.private_metadata_writes, private_set);
      std::string content = private_set.Take();
      FieldWriter hashed;
      AddAll(1, of.reads, hashed);
      AddAll(2, of.writes, hashed);
      AddAll(3, of.metadata_writes, hashed);
      collections.Element(3, FieldWriter()
                                 .Bytes(1, collection)
                                 .Bytes(2, hashed.Take())
                                 .Bytes(3, content.empty() ? std::string() : HashOf(content))
                                 .Take());
      if (!content.empty()) sets.private_sets.push_back({name, collection, std::move(content)});
    }
    const std::size_t public_set = reads.written().size() + SizeOfWrites(writes) + metadata.written().size();
    FieldWriter head;
    head.Bytes(1, name);
    if (public_set > 0) head.Header(2, public_set);
    const std::size_t size = head.written().size() + public_set + collections.written().size();
    constexpr std::size_t kSpareBytes = 32;  // FieldWriter asks for a little more than it writes.
    results.Reserve(wire::ElementSize(2, size) + kSpareBytes);
    results.Header(2, size).Raw(head.written()).Raw(reads.written());
    AddWrites(writes, results);
    results.Raw(metadata.written()).Raw(collections.written());
    sets.namespaces.push_back(name);
  }
  sets.results = results.Take();
  return sets;
}

}  // namespace grapevine::endorsement
