// Reads one response of HTTP/1.1 as its bytes arrive. One thread.
#pragma once

#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::runtime {

class HttpResponseReader {
 public:
  // The headers, the trailers and the line before a chunk may each have this size.
  static constexpr unsigned kMaxHeadBytes = 60'000;

  HttpResponseReader();
  ~HttpResponseReader();

  // Returns the part of the body that these bytes have, and ignores what follows the response. Errors are kInvalid.
  base::Result<std::string> Read(base::ByteView bytes);
  // Notes the end of the connection, which completes a response without a length.
  void ReadEnd();

  bool is_complete() const;
  // The status is known once Read has returned some of the body, or the response is complete.
  unsigned status() const;

 private:
  struct Parser;
  const std::unique_ptr<Parser> parser_;
  std::string unparsed_;
};

}  // namespace grapevine::runtime
