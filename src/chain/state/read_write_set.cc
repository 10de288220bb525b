#include "state/read_write_set.h"

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "state/written_value.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

using base::ByteView;
using wire::Field;
using wire::FieldReader;

// Each Read function takes one message apart into what may already hold an earlier part of it, as protobuf merges
// repeated occurrences of a singular message; false if it is malformed.

// Calls `take` for each field; it returns false for content that is not allowed.
template <typename Take>
bool ReadFields(ByteView message, Take take) {
  FieldReader reader(message);
  while (reader.Next()) {
    if (!take(reader.field())) return false;
  }
  return !reader.malformed();
}

bool ReadText(const Field& field, ByteView& text) {
  text = field.bytes;
  return wire::IsUtf8(text);
}

// One more element of a repeated message.
template <typename Element, typename Read>
bool ReadElement(const Field& field, std::vector<Element>& elements, Read read) {
  return read(field.bytes, elements.emplace_back());
}

bool ReadVersion(ByteView message, std::optional<Version>& version) {
  if (!version) version.emplace();
  return ReadFields(message, [&](const Field& field) {
    if (field.IsVarint(1)) version->block = field.integer;
    if (field.IsVarint(2)) version->transaction = field.integer;
    return true;
  });
}

bool ReadKeyRead(ByteView message, KeyRead& read) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, read.key);
    if (field.IsBytes(2)) return ReadVersion(field.bytes, read.version);
    return true;
  });
}

bool ReadKeyReadHash(ByteView message, KeyRead& read) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) read.key = field.bytes;
    if (field.IsBytes(2)) return ReadVersion(field.bytes, read.version);
    return true;
  });
}

bool ReadKeyWrite(ByteView message, KeyWrite& write) {
  const bool read = ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, write.key);
    if (field.IsVarint(2)) write.is_delete = field.integer != 0;
    if (field.IsBytes(3)) write.value = field.bytes;
    return true;
  });
  write.is_delete = write.is_delete || write.value.empty();
  return read;
}

bool ReadKeyWriteHash(ByteView message, KeyWrite& write) {
  static const crypto::Digest kHashOfNothing = crypto::Sha256(ByteView());
  const bool read = ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) write.key = field.bytes;
    if (field.IsVarint(2)) write.is_delete = field.integer != 0;
    if (field.IsBytes(3)) write.value = field.bytes;
    if (field.IsVarint(4)) write.is_purge = field.integer != 0;
    return true;
  });
  write.is_delete = write.is_delete || write.value.empty() || write.value == kHashOfNothing.view();
  return read;
}

bool ReadMetadataEntry(ByteView message, MetadataEntry& entry) {
  entry.serialized = message;
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, entry.name);
    if (field.IsBytes(2)) entry.value = field.bytes;
    return true;
  });
}

bool ReadMetadataWrite(ByteView message, MetadataWrite& write) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, write.key);
    if (field.IsBytes(2)) return ReadElement(field, write.entries, ReadMetadataEntry);
    return true;
  });
}

bool ReadMetadataWriteHash(ByteView message, MetadataWrite& write) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) write.key = field.bytes;
    if (field.IsBytes(2)) return ReadElement(field, write.entries, ReadMetadataEntry);
    return true;
  });
}

bool ReadRows(ByteView message, std::vector<KeyRead>& rows) {
  return ReadFields(message,
                    [&](const Field& field) { return !field.IsBytes(1) || ReadElement(field, rows, ReadKeyRead); });
}

bool ReadSummary(ByteView message, MerkleSummary& summary) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsVarint(1)) summary.max_degree = static_cast<std::uint32_t>(field.integer);
    if (field.IsVarint(2)) summary.max_level = static_cast<std::uint32_t>(field.integer);
    if (field.IsBytes(3)) summary.hashes.push_back(field.bytes);
    return true;
  });
}

bool ReadRangeQuery(ByteView message, RangeQuery& query) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, query.start_key);
    if (field.IsBytes(2)) return ReadText(field, query.end_key);
    if (field.IsVarint(3)) query.exhausted = field.integer != 0;
    // Rows and summary exclude each other; the later one counts.
    if (field.IsBytes(4)) {
      query.summary.reset();
      return ReadRows(field.bytes, query.rows);
    }
    if (field.IsBytes(5)) {
      query.rows.clear();
      if (!query.summary) query.summary.emplace();
      return ReadSummary(field.bytes, *query.summary);
    }
    return true;
  });
}

bool ReadPublicSet(ByteView message, NamespaceSet& set) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadElement(field, set.reads, ReadKeyRead);
    if (field.IsBytes(2)) return ReadElement(field, set.range_queries, ReadRangeQuery);
    if (field.IsBytes(3)) return ReadElement(field, set.writes, ReadKeyWrite);
    if (field.IsBytes(4)) return ReadElement(field, set.metadata_writes, ReadMetadataWrite);
    return true;
  });
}

bool ReadHashedSet(ByteView message, CollectionSet& set) {
  return ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadElement(field, set.reads, ReadKeyReadHash);
    if (field.IsBytes(2)) return ReadElement(field, set.writes, ReadKeyWriteHash);
    if (field.IsBytes(3)) return ReadElement(field, set.metadata_writes, ReadMetadataWriteHash);
    return true;
  });
}

bool ReadCollection(ByteView message, CollectionSet& set) {
  ByteView content;  // bytes, not a message: the last occurrence counts
  const bool read = ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, set.name);
    if (field.IsBytes(2)) content = field.bytes;
    if (field.IsBytes(3)) set.private_set_hash = field.bytes;
    return true;
  });
  return read && ReadHashedSet(content, set);
}

bool ReadNamespace(ByteView message, NamespaceSet& set) {
  ByteView content;
  const bool read = ReadFields(message, [&](const Field& field) {
    if (field.IsBytes(1)) return ReadText(field, set.name);
    if (field.IsBytes(2)) content = field.bytes;
    if (field.IsBytes(3)) return ReadElement(field, set.collections, ReadCollection);
    return true;
  });
  return read && ReadPublicSet(content, set);
}

}  // namespace

std::string MetadataWrite::Stored() const {
  wire::FieldWriter writer;
  for (const MetadataEntry& entry : entries) {
    std::string element = wire::FieldWriter().Bytes(1, entry.name).Bytes(2, entry.value).Take();
    FieldReader reader(entry.serialized);
    while (reader.Next()) {
      if (!reader.field().IsBytes(1) && !reader.field().IsBytes(2)) element += reader.field().raw;
    }
    writer.Element(2, element);
  }
  return writer.Take();
}

ByteView FindWrittenValue(ByteView serialized, ByteView name_space, ByteView key) {
  for (FieldReader set(serialized); set.Next();) {
    if (!set.field().IsBytes(2) || ledger::BytesField(set.field().bytes, 1) != name_space) continue;
    for (FieldReader part(ledger::BytesField(set.field().bytes, 2)); part.Next();) {
      if (!part.field().IsBytes(3) || ledger::BytesField(part.field().bytes, 1) != key) continue;
      KeyWrite write;
      return ReadKeyWrite(part.field().bytes, write) && !write.is_delete ? write.value : ByteView();
    }
  }
  return {};
}

base::Result<ReadWriteSet> ParseReadWriteSet(ByteView serialized) {
  ReadWriteSet set;
  const bool read = ReadFields(serialized, [&](const Field& field) {
    return !field.IsBytes(2) || ReadElement(field, set.namespaces, ReadNamespace);
  });
  if (!read) return base::Fail(base::ErrorCode::kInvalid, "the read-write set is malformed");
  return set;
}

}  // namespace grapevine::state
