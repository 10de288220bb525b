// A key and its value as the document that a Fabric peer keeps in CouchDB.
#pragma once

#include "base/bytes.h"
#include "query/value.h"
#include "state/state_reader.h"

namespace grapevine::query {

// The members that a document has besides those of its value.
inline constexpr base::ByteView kIdField = "_id";
inline constexpr base::ByteView kAttachmentsField = "_attachments";
inline constexpr base::ByteView kRevisionField = "_rev";
inline constexpr base::ByteView kVersionField = "~version";

// A value that is not a JSON object is attached to a document without fields.
struct Document {
  Document(base::ByteView key, base::ByteView value);

  // Adds ~version and _rev, which few queries look at. Each CouchDB counts and hashes revisions by itself, so _rev is
  // the same text in all documents.
  void AddVersion(const state::Version& version, base::ByteView metadata);

  bool is_json = false;
  Value content;  // with _id
};

}  // namespace grapevine::query
