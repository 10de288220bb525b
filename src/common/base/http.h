// Requests and responses of HTTP, apart from how they travel (runtime::HttpServer).
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace grapevine::base {

struct HttpRequest {
  std::string method;
  std::string path;
  std::map<std::string, std::string> arguments = {};  // from the query
  std::map<std::string, std::string> headers = {};    // names are in lower case
  std::string body = {};
  std::string client = {};               // the client's address and port
  std::string server = {};               // the address and port that the client has reached
  bool has_trusted_certificate = false;  // whether the client showed a TLS certificate that the server trusts
  std::string target = {};               // path and query as they were sent, without decoding
};

struct HttpResponse {
  unsigned status = 200;
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string body = {};
};

}  // namespace grapevine::base
