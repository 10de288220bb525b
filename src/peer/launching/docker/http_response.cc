#include "launching/docker/http_response.h"

#include <boost/beast/http/buffer_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <cstdint>
#include <limits>

namespace grapevine::runtime {

struct HttpResponseReader::Parser : boost::beast::http::response_parser<boost::beast::http::buffer_body> {};

HttpResponseReader::HttpResponseReader() : parser_(std::make_unique<Parser>()) {
  parser_->header_limit(kMaxHeadBytes);
  parser_->body_limit(std::numeric_limits<std::uint64_t>::max());
}

HttpResponseReader::~HttpResponseReader() = default;

base::Result<std::string> HttpResponseReader::Read(base::ByteView bytes) {
  unparsed_ += bytes;
  std::string body(unparsed_.size(), '\0');
  auto& room = parser_->get().body();
  room.data = body.data();
  room.size = body.size();
  base::ByteView rest = unparsed_;
  while (!rest.empty() && !is_complete()) {
    // Beast throws if one field is above 64 kB, so it never gets that much at once.
    const base::ByteView piece = rest.substr(0, kMaxHeadBytes);
    boost::beast::error_code error;
    const std::size_t parsed = parser_->put(boost::asio::const_buffer(piece.data(), piece.size()), error);
    rest.remove_prefix(parsed);
    if (error == boost::beast::http::error::need_more) {
      if (parsed > 0) continue;
      if (piece.size() < kMaxHeadBytes) break;
      error = boost::beast::http::error::header_limit;
    }
    if (error) return base::Fail(base::ErrorCode::kInvalid, "the answer is not HTTP/1.1: {}", error.message());
  }
  unparsed_.erase(0, unparsed_.size() - rest.size());
  body.resize(body.size() - room.size);
  return body;
}

void HttpResponseReader::ReadEnd() {
  boost::beast::error_code incomplete;
  if (parser_->is_header_done() && !is_complete()) parser_->put_eof(incomplete);
}

bool HttpResponseReader::is_complete() const { return parser_->is_done(); }

unsigned HttpResponseReader::status() const { return parser_->get().result_int(); }

}  // namespace grapevine::runtime
