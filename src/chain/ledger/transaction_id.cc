#include "ledger/transaction_id.h"

#include <utility>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "msp/block.h"
#include "wire/field_reader.h"

namespace grapevine::ledger {

std::string TransactionId(base::ByteView envelope) {
  auto info = msp::InspectTransaction(envelope);
  if (!info) return {};
  if (!info->id.empty()) return std::move(info->id);

  // Serialised parts of a message one behind the other are their union.
  std::string header;
  wire::FieldReader payload(BytesField(envelope, 1));
  while (payload.Next()) {
    if (payload.field().IsBytes(1)) header += payload.field().bytes;
  }
  base::ByteView creator;
  base::ByteView nonce;
  wire::FieldReader signature_header(BytesField(header, 2));
  while (signature_header.Next()) {
    if (signature_header.field().IsBytes(1)) creator = signature_header.field().bytes;
    if (signature_header.field().IsBytes(2)) nonce = signature_header.field().bytes;
  }
  return signature_header.malformed() ? std::string() : crypto::Sha256({nonce, creator}).ToHex();
}

}  // namespace grapevine::ledger
