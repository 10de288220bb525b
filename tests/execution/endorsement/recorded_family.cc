#include "endorsement/recorded_family.h"

#include <algorithm>
#include <cctype>
#include <stdexcept>
#include <utility>

#include "ledger/varint.h"
#include "peer/events.pb.h"
#include "support/whole_file.h"
#include "validation/golden_folder.h"

namespace grapevine::endorsement::testing {

namespace {

using grapevine::testing::WholeFile;

struct Record {
  char kind = 0;
  base::ByteView content;
};

std::vector<Record> SplitRecords(base::ByteView bytes) {
  std::vector<Record> records;
  while (!bytes.empty()) {
    ledger::ByteReader reader(bytes.substr(1));
    const auto content = reader.LengthPrefixed();
    if (!content) throw std::runtime_error("cases.bin ends within a record");
    records.push_back({.kind = bytes[0], .content = *content});
    bytes = reader.rest();
  }
  return records;
}

RecordedChain ReadChain(const std::filesystem::path& folder) {
  RecordedChain chain;
  for (std::uint64_t number = 0;; ++number) {
    const auto path = folder / "blocks" / (std::to_string(number) + ".block");
    if (!std::filesystem::exists(path)) break;
    chain.blocks.push_back(validation::testing::WithSlots(base::Bytes(WholeFile(path)), {}, {}));
  }
  for (const auto& organization : std::filesystem::directory_iterator(folder / "private")) {
    for (const auto& file : std::filesystem::directory_iterator(organization)) {
      protos::BlockAndPrivateData data;
      if (!data.ParseFromString(WholeFile(file))) throw std::runtime_error(file.path().string() + " does not decode");
      auto& sets = chain.private_data[organization.path().filename()][std::stoull(file.path().filename())];
      for (const auto& [transaction, set] : data.private_data_map()) sets[transaction] = set;
    }
  }
  return chain;
}

// Also a refusal by gRPC counts as another answer.
void AddOlderRefusal(RecordedCase& recorded) {
  const auto answer = recorded.about.find("answer_2.5.15");
  if (recorded.older || answer == recorded.about.end() || !answer->contains("grpc_code")) return;
  recorded.older = RecordedAnswer{.messages = {}, .response = {}, .answer = *answer};
}

std::vector<RecordedCase> ReadCases(const std::string& bytes, const nlohmann::json& index) {
  std::vector<RecordedCase> cases;
  std::vector<RecordedMessage> messages;  // since the last answer
  for (const Record& record : SplitRecords(bytes)) {
    const std::string content(record.content);
    switch (record.kind) {
      case 'N':
        cases.emplace_back();
        cases.back().name = content;
        cases.back().about = index.at(cases.size() - 1);
        if (cases.back().about["name"] != content) throw std::runtime_error("the index has other cases");
        cases.back().newer.answer = cases.back().about["answer"];
        messages.clear();
        break;
      case 'P':
        cases.back().proposal = content;
        break;
      case 'V':
        cases.back().private_sets = content;
        break;
      case '3':
        cases.back().newer.messages = std::exchange(messages, {});
        cases.back().newer.response = content;
        break;
      case '2': {
        // Without messages of its own it is the same conversation.
        if (messages.empty()) break;
        const nlohmann::json& about = cases.back().about;
        cases.back().older = RecordedAnswer{.messages = std::exchange(messages, {}),
                                            .response = content,
                                            .answer = about.value("answer_2.5.15", about["answer"])};
        break;
      }
      default:
        messages.push_back({.from_peer = std::isupper(static_cast<unsigned char>(record.kind)) != 0,
                            .package = static_cast<char>(std::tolower(static_cast<unsigned char>(record.kind))),
                            .bytes = content});
    }
  }
  std::ranges::for_each(cases, AddOlderRefusal);
  return cases;
}

}  // namespace

bool RecordedCase::can_run_beside_others() const {
  const std::string message = newer.answer.value("message", "");
  return !newer_is_wrong() && !newer.answer.contains("grpc_code") && !message.ends_with("stream terminated") &&
         !message.ends_with(" exists");
}

RecordedFamily::RecordedFamily(const std::filesystem::path& of)
    : folder(of), index(nlohmann::json::parse(WholeFile(of / "index.json"))) {
  cases = ReadCases(WholeFile(folder / "cases.bin"), index.at("cases"));
  chains[index.at("channel")] = ReadChain(folder);
  if (std::filesystem::exists(folder / "second")) chains["second"] = ReadChain(folder / "second");
  for (const char package : {'a', 'b', 'c'}) {
    packages[package] = WholeFile(folder / "packages" / (std::string(1, package) + ".tar.gz"));
  }
}

std::optional<std::string> RecordedFamily::Setting(const std::string& key) const {
  const auto settings = index.find("peer_settings");
  if (settings == index.end()) return std::nullopt;
  for (const std::string setting : *settings) {
    if (setting.starts_with(key + "=")) return setting.substr(key.size() + 1);
  }
  return std::nullopt;
}

}  // namespace grapevine::endorsement::testing
