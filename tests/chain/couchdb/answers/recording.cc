#include "couchdb/answers/recording.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <set>
#include <stdexcept>
#include <tuple>

#include "base/base64.h"
#include "couchdb/answers/chaincodes.h"
#include "support/whole_file.h"

namespace grapevine::couchdb_answers {

namespace fs = std::filesystem;

namespace {

using grapevine::testing::WholeFile;

constexpr char kFirstChaincode[] = "rqcc";
constexpr char kSample[] = "sample";

std::string FromBase64(const std::string& text) {
  const auto bytes = base::DecodeBase64(text);
  if (!bytes) throw std::runtime_error("a text is not base64");
  return *bytes;
}

Answer ReadAnswer(const nlohmann::json& fabric) {
  Answer answer{.status = fabric.at("status").get<int>(),
                .message = fabric.value("message", ""),
                .payload = fabric.value("payload", ""),
                .rwset = {}};
  if (answer.payload.starts_with("b64:")) answer.payload = FromBase64(answer.payload.substr(4));
  if (fabric.contains("rwset") && !fabric.at("rwset").is_null()) fabric.at("rwset").get_to(answer.rwset);
  return answer;
}

bool IsOfSample(const Arguments& arguments) {
  return std::isupper(static_cast<unsigned char>(arguments.at(0)[0])) != 0;
}

// `code` has the validation code at each peer, if the transaction was submitted.
bool IsCommitted(const nlohmann::json& line, const Request& request) {
  const std::string code = line.value("code", "");
  if (code.contains("not submitted")) return false;
  if (code.contains("f1:")) return (code + " ").contains("f1:0 ");
  if (line.contains("submit")) return line.at("submit").get<bool>();
  if (IsOfSample(request.arguments)) {
    return request.answer &&
           std::ranges::any_of(request.answer->rwset, [](const std::string& one) { return one.starts_with("W "); });
  }
  return std::set<std::string>{"put", "cput", "pput", "del", "sbe"}.contains(request.arguments.at(0));
}

std::vector<Request> ReadRequests(const fs::path& path) {
  std::vector<Request> requests;
  std::ifstream file(path, std::ios::binary);
  if (!file) throw std::runtime_error(path.string() + " cannot be read");
  std::size_t number = 0;
  for (std::string text; std::getline(file, text);) {
    Request request;
    request.place = fmt::format("{}:{}", path.filename().string(), ++number);
    if (text.find_first_not_of(" \t\r") == std::string::npos) continue;
    try {
      const auto line = nlohmann::json::parse(text);
      request.name = line.value("name", "");
      for (const auto& argument : line.at("args")) {
        request.arguments.push_back(argument.is_string() ? argument.get<std::string>()
                                                         : FromBase64(argument.at("b64")));
      }
      if (line.contains("fabric")) request.answer = ReadAnswer(line.at("fabric"));
      request.is_committed = IsCommitted(line, request);
    } catch (const std::exception& error) {
      throw std::runtime_error(fmt::format("{}: {}", request.place, error.what()));
    }
    requests.push_back(std::move(request));
  }
  return requests;
}

// Rows begin with the name of their chaincode.
std::string ChaincodeOf(const std::vector<Request>& requests) {
  if (IsOfSample(requests.front().arguments)) return kSample;
  for (const Request& request : requests) {
    const std::string& function = request.arguments.at(0);
    const bool has_rows = (function.contains("query") || function.contains("range")) && request.answer;
    const std::size_t end = has_rows ? request.answer->payload.find('\t') : std::string::npos;
    if (end != std::string::npos && !request.answer->payload.starts_with("count "))
      return request.answer->payload.substr(0, end);
  }
  return kFirstChaincode;
}

// The chaincode rqcc has the files of chaincode-1, and rqccN those of chaincode-N.
Deployment ReadDeployment(const fs::path& folder, const std::string& name) {
  Deployment deployment{.name = name};
  if (name == kSample) {
    deployment.files["META-INF/statedb/couchdb/indexes/indexOwner.json"] = kSampleIndex;
    return deployment;
  }
  const std::string number = name.substr(name.find_last_not_of("0123456789") + 1);
  if (const fs::path files = folder / ("chaincode-" + (number.empty() ? "1" : number)); fs::exists(files)) {
    for (const auto& entry : fs::recursive_directory_iterator(files)) {
      if (entry.is_regular_file()) deployment.files[entry.path().lexically_relative(files)] = WholeFile(entry.path());
    }
  }
  if (const fs::path collections = folder / "collections.json"; fs::exists(collections)) {
    for (const auto& one : nlohmann::json::parse(WholeFile(collections))) {
      deployment.collections.push_back({.name = one.at("name"), .block_to_live = one.value("blockToLive", 0U)});
    }
  }
  return deployment;
}

// Returns data.jsonl, queries.jsonl, and then the others with q2 before q10.
std::vector<fs::path> FilesOf(const fs::path& folder) {
  std::vector<fs::path> files;
  for (const auto& entry : fs::directory_iterator(folder)) {
    if (entry.path().extension() == ".jsonl") files.push_back(entry.path());
  }
  std::ranges::sort(files, {}, [](const fs::path& path) {
    const std::string name = path.stem();
    return std::tuple(name != "data", name != "queries", name.size(), name);
  });
  return files;
}

}  // namespace

std::vector<Session> ReadRecording(const fs::path& folder) {
  std::vector<Session> sessions;
  for (const fs::path& file : FilesOf(folder)) {
    std::vector<Request> requests = ReadRequests(file);
    if (requests.empty()) continue;
    const std::string name = ChaincodeOf(requests);
    auto session = std::ranges::find(sessions, name, [](const Session& one) { return one.deployment.name; });
    if (session == sessions.end()) {
      session = sessions.insert(
          session, {.deployment = ReadDeployment(folder, name), .is_sample = name == kSample, .requests = {}});
    }
    std::ranges::move(requests, std::back_inserter(session->requests));
  }
  if (sessions.empty()) throw std::runtime_error("it has no requests: they stand in files *.jsonl");
  return sessions;
}

}  // namespace grapevine::couchdb_answers
