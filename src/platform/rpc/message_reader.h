// gRPC's message framing on the receiving side: one octet of flags, four of length, the message.
#pragma once

#include <array>
#include <cstddef>
#include <string>

#include "base/bytes.h"

namespace grapevine::rpc {

// Puts the messages of one stream together from pieces of any size. Memory in use grows with what
// has arrived, not with what a length announces.
class MessageReader {
 public:
  enum class Outcome {
    kNeedMore,    // the input is used up
    kMessage,     // Take() gives a complete message; the input may hold more
    kCompressed,  // the message is compressed, which was not offered
    kBadFlags,
    kTooLarge,  // larger than the limit
    kSkipped,   // a message above the limit has been discarded; call Take(), and the input may hold more
  };

  explicit MessageReader(std::size_t limit) : limit_(limit) {}

  // Sets the limit for messages whose length has not been read yet.
  void SetLimit(std::size_t limit) { limit_ = limit; }
  std::size_t limit() const { return limit_; }
  // Reads to the end of messages above the limit, and keeps only their first base::StreamProgress::kHeadBytes.
  void SkipLargeMessages() { skips_ = true; }

  // Reads from the front of `input` at most to the end of one message and removes what it has read. After an outcome
  // other than kNeedMore, kMessage and kSkipped the stream is over.
  Outcome Feed(base::ByteView& input);
  base::Bytes Take();

  // Length of the message that is being received; 0 when unknown.
  std::size_t expected() const { return in_body_ ? length_ : 0; }
  // The bytes of that message that have come.
  std::size_t received() const { return body_.size() + discarded_; }
  base::ByteView body() const { return body_; }
  bool mid_message() const { return in_body_ || header_size_ > 0; }

 private:
  Outcome ParseHeader();
  Outcome Skip(base::ByteView& input);

  std::size_t limit_;
  std::array<unsigned char, 5> header_{};
  std::size_t header_size_ = 0;
  bool in_body_ = false;
  std::size_t length_ = 0;
  std::string body_;
  bool skips_ = false;
  bool is_skipping_ = false;   // The message that is being received is above the limit.
  std::size_t discarded_ = 0;  // So many of its bytes have come and are not in `body_`.
};

}  // namespace grapevine::rpc
