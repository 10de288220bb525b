#include "couchdb/answers/replay.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "couchdb/answers/chaincodes.h"
#include "couchdb/answers/comparison.h"
#include "couchdb/answers/set_lines.h"

namespace grapevine::couchdb_answers {
namespace {

constexpr int kEndorsed = 200;
constexpr std::size_t kQueryLimit = 100'000;  // that of Fabric's sample core.yaml
constexpr char kBookmark[] = "$BM";
// A version beyond it is taken for a slip in the recording, and shows as a difference.
constexpr std::uint64_t kMaxBlock = 100'000;

// Returns the N of a name that ends with "page N"; 1 for any other.
std::uint64_t PageNumber(const std::string& name) {
  constexpr base::ByteView kPage = ", page ";
  const std::size_t at = name.rfind(kPage);
  return at == std::string::npos ? 1 : std::strtoull(name.c_str() + at + kPage.size(), nullptr, 10);
}

std::string BookmarkIn(const std::string& payload) {
  constexpr base::ByteView kWord = " bookmark ";
  const std::size_t at = payload.rfind(kWord);
  return at == std::string::npos ? "" : payload.substr(at + kWord.size());
}

// Whether the request has the quoted key as an argument, or among its recorded writes.
bool MayWrite(const Request& request, const std::string& key) {
  const auto is_key = [&](const std::string& argument) { return Quoted(argument) == key; };
  const auto writes_key = [&](const std::string& line) {
    if (line.starts_with("C ")) return line.contains("hashed_writes:<key_hash:" + key);
    return line.starts_with("W ") && Quoted(line.substr(2)).starts_with(key.substr(0, key.size() - 1) + " ");
  };
  return std::ranges::any_of(request.arguments, is_key) ||
         (request.answer && std::ranges::any_of(request.answer->rwset, writes_key));
}

class SessionReplay {
 public:
  explicit SessionReplay(const Session& session)
      : session_(session),
        chaincode_(session.is_sample ? RunSample : RunPassThrough),
        peer_(session.deployment, {.keys = {.total_query_limit = kQueryLimit}, .implicit_collections = {}}) {}

  void Run(std::size_t number, Verdicts& verdicts) {
    const Request& request = session_.requests[number];
    const Endorsed endorsed = Endorse(request);
    if (request.is_committed && endorsed.status == kEndorsed) peer_.Commit({endorsed}, BlockOf(number, endorsed));
    const Answer own{.status = endorsed.status,
                     .message = endorsed.message,
                     .payload = endorsed.payload,
                     .rwset = LinesOf(endorsed.results, session_.deployment.name)};
    if (!request.answer && own.status == kEndorsed) return;
    const Answer recorded =
        request.answer.value_or(Answer{.status = kEndorsed, .message = {}, .payload = {}, .rwset = {}});
    const std::string difference = FirstDifference(recorded, own);
    if (difference.empty()) {
      ++verdicts.equal;
    } else if (const std::string rule = ExclusionOf(request.arguments, recorded, own); !rule.empty()) {
      ++verdicts.excluded[rule];
    } else {
      verdicts.differences.push_back(
          fmt::format("{}: {}: {}", request.place, Quoted(request.name.substr(0, 200)), difference));
    }
  }

 private:
  // $BM stands for the bookmark of the page before. Pages that the recording leaves out are asked of the node.
  Endorsed Endorse(const Request& request) {
    if (std::ranges::find(request.arguments, kBookmark) == request.arguments.end())
      return peer_.Endorse(chaincode_, request.arguments);
    const std::uint64_t page = PageNumber(request.name);
    if (request.arguments != paged_ || page <= page_) {
      paged_ = request.arguments;
      page_ = 0;
      bookmark_.clear();
    }
    Endorsed endorsed;
    for (; page_ < page; ++page_) {
      Arguments arguments = paged_;
      std::ranges::replace(arguments, std::string(kBookmark), bookmark_);
      endorsed = peer_.Endorse(chaincode_, arguments);
      bookmark_ = BookmarkIn(endorsed.payload);
    }
    if (request.answer) bookmark_ = BookmarkIn(request.answer->payload);
    return endorsed;
  }

  // The recording tells the block of a transaction only by the versions that later requests have read. Returns 0 if
  // none has read one of its keys before they were written again.
  std::uint64_t BlockOf(std::size_t number, const Endorsed& endorsed) const {
    std::vector<std::string> keys = WrittenKeys(endorsed.results, session_.deployment.name);
    while (++number < session_.requests.size() && !keys.empty()) {
      const Request& later = session_.requests[number];
      const auto blocks = later.answer ? BlocksRead(later.answer->rwset) : std::map<std::string, std::uint64_t>();
      for (const std::string& key : keys) {
        if (const auto read = blocks.find(key); read != blocks.end())
          return read->second <= kMaxBlock ? read->second : 0;
      }
      if (later.is_committed) std::erase_if(keys, [&](const std::string& key) { return MayWrite(later, key); });
    }
    return 0;
  }

  const Session& session_;
  const Chaincode chaincode_;
  Peer peer_;
  Arguments paged_;  // the last request with pages, its last page and the bookmark of that
  std::uint64_t page_ = 0;
  std::string bookmark_;
};

}  // namespace

void Replay(const Session& session, Verdicts& verdicts) {
  SessionReplay replay(session);
  for (std::size_t number = 0; number < session.requests.size(); ++number) replay.Run(number, verdicts);
}

}  // namespace grapevine::couchdb_answers
