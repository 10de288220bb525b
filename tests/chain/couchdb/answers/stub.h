// What a chaincode sees of its peer, as the shims for Go and JavaScript offer it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "peer/chaincode_shim.pb.h"

namespace grapevine::couchdb_answers {

using Arguments = std::vector<std::string>;  // the function first

// Ends a chaincode with status 500 and this message.
struct ChaincodeError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct Row {
  std::string name_space;
  std::string key;
  std::string value;
};

struct Rows {
  std::vector<Row> rows;
  std::int32_t count = 0;  // a page's
  std::string bookmark;
};

struct Page {
  std::int32_t size = 0;
  std::string bookmark;
};

struct HistoryRow {
  std::string transaction_id;
  std::string value;
  bool is_delete = false;
};

// An empty `collection` stands for the public state. Errors of the peer and of the shim are thrown as ChaincodeError.
class Stub {
 public:
  // Sends a request to the peer and waits for the payload of its answer.
  using Ask = std::function<std::string(protos::ChaincodeMessage::Type type, const std::string& payload)>;

  explicit Stub(Ask ask) : ask_(std::move(ask)) {}

  std::string Get(const std::string& key, const std::string& collection = {});
  std::vector<std::string> GetMultiple(const std::vector<std::string>& keys);
  void Put(const std::string& key, const std::string& value, const std::string& collection = {});
  void Delete(const std::string& key, const std::string& collection = {});
  // Sets the policy that peers of all these organisations endorse changes of the key.
  void SetPolicy(const std::string& key, std::vector<std::string> organizations);
  Rows Range(const std::string& start, const std::string& end, const Page& page = {},
             const std::string& collection = {});
  // `parts` are the type of composite keys and their first attributes.
  Rows CompositeRange(const std::vector<std::string>& parts, const Page& page = {});
  Rows Query(const std::string& query, const Page& page = {}, const std::string& collection = {});
  std::vector<HistoryRow> History(const std::string& key);

 private:
  // Returns the contents of all rows, and sets the page's count and bookmark in `page`.
  std::vector<std::string> Fetch(protos::ChaincodeMessage::Type type, const std::string& request, Rows& page);
  Rows FetchRows(protos::ChaincodeMessage::Type type, const std::string& request);

  Ask ask_;
};

std::string CompositeKey(const std::vector<std::string>& parts);

// A chaincode returns the payload of its response.
using Chaincode = std::function<std::string(Stub& stub, const Arguments& arguments)>;

}  // namespace grapevine::couchdb_answers
