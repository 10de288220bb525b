#include "couchdb/answers/chaincodes.h"

#include <fmt/format.h>

#include <charconv>
#include <cstddef>
#include <nlohmann/json.hpp>

namespace grapevine::couchdb_answers {
namespace {

// JavaScript keeps the members of an object in the order in which they came.
using Object = nlohmann::ordered_json;

Page PageOf(const std::string& size, const std::string& bookmark) {
  Page page{.size = 0, .bookmark = bookmark};
  std::from_chars(size.data(), size.data() + size.size(), page.size);
  return page;
}

Arguments From(const Arguments& arguments, std::ptrdiff_t first) {
  return {arguments.begin() + first, arguments.end()};
}

// ---- Passing requests on

std::string Print(const Rows& rows) {
  std::string text;
  for (const Row& row : rows.rows) text += fmt::format("{}\t{}\t{}\n", row.name_space, row.key, row.value);
  return text;
}

std::string PrintPage(const Rows& rows) {
  return Print(rows) + fmt::format("count {} bookmark {}", rows.count, rows.bookmark);
}

std::string PutEach(Stub& stub, const Rows& rows, const std::string& prefix) {
  for (const Row& row : rows.rows) stub.Put(prefix + row.key, row.value);
  return Print(rows);
}

std::string Copy(Stub& stub, const std::string& from, const std::string& to, const std::string& collection) {
  std::string value = stub.Get(from, collection);
  stub.Put(to, value, collection);
  return value;
}

std::string RunSequence(Stub& stub, const Arguments& steps) {
  std::string text;
  for (const std::string& step : steps) {
    const Arguments words = Object::parse(step).get<Arguments>();
    try {
      text += fmt::format("[{}] {}\n", words.at(0), RunPassThrough(stub, words));
    } catch (const ChaincodeError& error) {
      throw ChaincodeError(fmt::format("{}: {}", words.at(0), error.what()));
    }
  }
  return text;
}

// Returns false if the function is not one that only writes.
bool RunWrite(Stub& stub, const std::string& function, const Arguments& a) {
  if (function == "put") {
    for (std::size_t i = 0; i + 1 < a.size(); i += 2) stub.Put(a[i], a[i + 1]);
  } else if (function == "pput") {
    for (std::size_t i = 1; i + 1 < a.size(); i += 2) stub.Put(a[i], a[i + 1], a[0]);
  } else if (function == "cput") {
    const std::string& value = a.at(0);
    stub.Put(CompositeKey(From(a, 1)), value);
  } else if (function == "del") {
    for (const std::string& key : a) stub.Delete(key);
  } else if (function == "sbe") {
    const std::string& key = a.at(0);
    stub.SetPolicy(key, From(a, 1));
  } else {
    return false;
  }
  return true;
}

// ---- The sample

constexpr char kByColor[] = "color~name";

void Create(Stub& stub, const std::string& id, const std::string& color, const Object& size, const std::string& owner,
            const Object& value) {
  if (!stub.Get(id).empty()) throw ChaincodeError(fmt::format("The asset {} already exists", id));
  const Object asset = {{"docType", "asset"}, {"assetID", id},  {"color", color},
                        {"size", size},       {"owner", owner}, {"appraisedValue", value}};
  stub.Put(id, asset.dump());
  stub.Put(CompositeKey({kByColor, color, id}), std::string(1, '\0'));
}

std::string ReadAsset(Stub& stub, const std::string& id) {
  std::string asset = stub.Get(id);
  if (asset.empty()) throw ChaincodeError(fmt::format("Asset {} does not exist", id));
  return asset;
}

void Transfer(Stub& stub, const std::string& id, const std::string& owner) {
  Object asset = Object::parse(ReadAsset(stub, id));
  asset["owner"] = owner;
  stub.Put(id, asset.dump());
}

Object ValueOrText(const std::string& text) { return Object::accept(text) ? Object::parse(text) : Object(text); }

Object Records(const Rows& rows) {
  Object records = Object::array();
  for (const Row& row : rows.rows) records.push_back({{"Key", row.key}, {"Record", ValueOrText(row.value)}});
  return records;
}

std::string PageOfRecords(const Rows& rows) {
  return Object{{"results", Records(rows)}, {"fetchedRecordsCount", rows.count}, {"bookmark", rows.bookmark}}.dump();
}

// Returns false if the function is not one that changes assets.
bool ChangeAssets(Stub& stub, const std::string& function, const Arguments& a) {
  if (function == "InitLedger") {
    Create(stub, "asset1", "blue", 5, "Tom", 100);
    Create(stub, "asset2", "red", 5, "Brad", 100);
    Create(stub, "asset3", "green", 10, "Jin Soo", 200);
    Create(stub, "asset4", "yellow", 10, "Max", 200);
    Create(stub, "asset5", "black", 15, "Adriana", 250);
    Create(stub, "asset6", "white", 15, "Michel", 250);
  } else if (function == "CreateAsset") {
    Create(stub, a.at(0), a.at(1), a.at(2), a.at(3), a.at(4));
  } else if (function == "TransferAsset") {
    Transfer(stub, a.at(0), a.at(1));
  } else if (function == "TransferAssetByColor") {
    const std::size_t begin = CompositeKey({kByColor, a.at(0)}).size();
    for (const Row& row : stub.CompositeRange({kByColor, a.at(0)}).rows) {
      Transfer(stub, row.key.substr(begin, row.key.size() - begin - 1), a.at(1));
    }
  } else if (function == "DeleteAsset") {
    const Object asset = Object::parse(ReadAsset(stub, a.at(0)));
    stub.Delete(a.at(0));
    stub.Delete(CompositeKey({kByColor, asset.at("color").get<std::string>(), asset.at("assetID").get<std::string>()}));
  } else {
    return false;
  }
  return true;
}

}  // namespace

std::string RunPassThrough(Stub& stub, const Arguments& arguments) {
  const std::string& function = arguments.at(0);
  const Arguments a = From(arguments, 1);
  if (RunWrite(stub, function, a)) return {};
  if (function == "seq") return RunSequence(stub, a);
  if (function == "copy") return Copy(stub, a.at(0), a.at(1), {});
  if (function == "pcopy") return Copy(stub, a.at(1), a.at(2), a.at(0));
  if (function == "pget") return stub.Get(a.at(1), a.at(0));
  if (function == "range") return Print(stub.Range(a.at(0), a.at(1)));
  if (function == "rangep") return PrintPage(stub.Range(a.at(0), a.at(1), PageOf(a.at(2), a.at(3))));
  if (function == "prange") return Print(stub.Range(a.at(1), a.at(2), {}, a.at(0)));
  if (function == "crange") return Print(stub.CompositeRange(a));
  if (function == "query") return Print(stub.Query(a.at(0)));
  if (function == "queryp") return PrintPage(stub.Query(a.at(0), PageOf(a.at(1), a.at(2))));
  if (function == "pquery") return Print(stub.Query(a.at(1), {}, a.at(0)));
  if (function == "querycount") return std::to_string(stub.Query(a.at(0)).rows.size());
  if (function == "querywrite") return PutEach(stub, stub.Query(a.at(0)), a.at(1));
  if (function == "rangewrite") return PutEach(stub, stub.Range(a.at(0), a.at(1)), a.at(2));
  std::string text;
  if (function == "crangep") {
    const Page page = PageOf(a.at(0), a.at(1));
    text = PrintPage(stub.CompositeRange(From(a, 2), page));
  } else if (function == "get") {
    for (const std::string& key : a) text += fmt::format("{}\t{}\n", key, stub.Get(key));
  } else if (function == "hist") {
    for (const HistoryRow& row : stub.History(a.at(0))) {
      text += fmt::format("{}\t{}\t{}\n", row.transaction_id, row.is_delete, row.value);
    }
  } else {
    throw ChaincodeError(fmt::format("unknown function \"{}\"", function));
  }
  return text;
}

std::string RunSample(Stub& stub, const Arguments& arguments) {
  const std::string& function = arguments.at(0);
  const Arguments a = From(arguments, 1);
  if (ChangeAssets(stub, function, a)) return {};
  if (function == "ReadAsset") return ReadAsset(stub, a.at(0));
  if (function == "AssetExists") return stub.Get(a.at(0)).empty() ? "false" : "true";
  if (function == "GetAssetsByRange") return Records(stub.Range(a.at(0), a.at(1))).dump();
  if (function == "QueryAssets") return Records(stub.Query(a.at(0))).dump();
  if (function == "QueryAssetsWithPagination") return PageOfRecords(stub.Query(a.at(0), PageOf(a.at(1), a.at(2))));
  if (function == "GetAssetsByRangeWithPagination") {
    return PageOfRecords(stub.Range(a.at(0), a.at(1), PageOf(a.at(2), a.at(3))));
  }
  if (function == "QueryAssetsByOwner") {
    const Object selector = {{"docType", "asset"}, {"owner", a.at(0)}};
    return Records(stub.Query(R"({"selector":)" + selector.dump() + "}")).dump();
  }
  if (function != "GetAssetHistory") throw ChaincodeError("the sample has no function " + function);
  Object history = Object::array();
  for (const HistoryRow& row : stub.History(a.at(0))) {
    if (!row.value.empty()) history.push_back({{"TxId", row.transaction_id}, {"Value", ValueOrText(row.value)}});
  }
  return history.dump();
}

}  // namespace grapevine::couchdb_answers
