// The record as the page reads it. What there is much of comes in rows of numbers; where a number stands for a word,
// the list of the words is beside it.
#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <nlohmann/json.hpp>

#include "base/ascii.h"
#include "webui/record.h"

namespace grapevine::webui {

using Json = nlohmann::ordered_json;

namespace {

const std::vector<std::string> kStates = {"unknown", "alive", "dead", "stopped", "unreachable"};
const std::vector<std::string> kKinds = {"node", "fabric", "orderer"};
const std::vector<std::string> kWays = {"unknown", "orderer", "push", "pull", "state transfer", "gossip"};
const std::vector<std::string> kSeverities = {"info", "warning", "error"};

template <typename Enumeration>
const std::string& Word(const std::vector<std::string>& words, Enumeration value) {
  return words.at(static_cast<std::size_t>(value));
}

// Texts of others may not be UTF-8.
std::string Dump(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

// Milliseconds, exact to the microsecond.
double Milliseconds(base::Duration time) {
  return static_cast<double>(std::chrono::floor<std::chrono::microseconds>(time).count()) / 1000;
}

std::int64_t IndexOrNone(PeerIndex peer) { return peer == kNobody ? -1 : static_cast<std::int64_t>(peer); }

// Appends ,"name":[row,row,...] with those that are newer than `since`.
template <typename Entries, typename Row>
void AppendRows(std::string& out, std::string_view name, const Entries& entries, std::uint64_t since, Row row) {
  fmt::format_to(std::back_inserter(out), ",\"{}\":[", name);
  const auto first = std::ranges::upper_bound(entries, since, {}, [](const auto& entry) { return entry.sequence; });
  for (auto entry = first; entry != entries.end(); ++entry) {
    fmt::format_to(std::back_inserter(out), "{}[{},", entry == first ? "" : ",", Milliseconds(entry->time));
    row(*entry);
    out += ']';
  }
  out += ']';
}

Json Describe(const Source& source) {
  return {{"title", source.title},
          {"live", source.live},
          {"seed", std::to_string(source.seed)},  // JavaScript's numbers have 53 bits
          {"version", source.version},
          {"started", Milliseconds(source.started.time_since_epoch())}};
}

Json Describe(const std::vector<Expectation>& expectations) {
  Json all = Json::array();
  for (const auto& one : expectations) all.push_back({{"text", one.text}, {"met", one.met}, {"found", one.found}});
  return all;
}

}  // namespace

std::uint64_t Record::Since(std::string_view cursor) const {
  const std::string record = fmt::format("{}-", source_.started.time_since_epoch().count());
  if (!cursor.starts_with(record)) return 0;
  cursor.remove_prefix(record.size());
  const std::uint64_t since = base::ParseNumber<std::uint64_t>(cursor).value_or(0);
  return since <= sequence_ && since >= thinned_at_ ? since : 0;
}

std::string Record::ToJson(std::string_view cursor) const { return ToJson(cursor, {}); }

std::string Record::ToJson(std::string_view cursor, std::string_view log_substitute) const {
  const std::uint64_t since = Since(cursor);
  Json head = {{"format", 1},
               {"next", fmt::format("{}-{}", source_.started.time_since_epoch().count(), sequence_)},
               {"whole", since == 0},
               {"time", Milliseconds(now_)},
               {"source", Describe(source_)},
               {"expectations", Describe(expectations_)},
               {"channels", channels_.all},
               {"types", types_.all},
               {"stateNames", kStates},
               {"ways", kWays}};
  if (!verdict_.empty()) {
    head["verdict"] = verdict_;
    head["notes"] = notes_;
  }
  head["peers"] = Json::array();
  for (PeerIndex i = 0; i < peers_.size(); ++i) {
    const Peer& peer = peers_[i].value;
    if (peers_[i].sequence <= since) continue;
    head["peers"].push_back({{"index", i},
                             {"name", peer.name},
                             {"organization", peer.organization},
                             {"endpoint", peer.endpoint},
                             {"id", peer.id},
                             {"kind", Word(kKinds, peer.kind)}});
  }
  std::string out = Dump(head);
  out.pop_back();
  const auto append = [&out]<typename... T>(fmt::format_string<T...> format, T&&... values) {
    fmt::format_to(std::back_inserter(out), format, std::forward<T>(values)...);
  };
  AppendRows(out, "states", states_.changes(), since,
             [&](const auto& change) { append("{},{}", change.key, static_cast<int>(change.value)); });
  AppendRows(out, "progress", progress_.changes(), since, [&](const auto& change) {
    const Progress& progress = change.value;
    append("{},{},{},{},{},{:d}", change.key.first, change.key.second, progress.height, progress.validated,
           progress.missing, progress.leader);
  });
  AppendRows(out, "streams", streams_.changes(), since,
             [&](const auto& change) { append("{},{},{:d}", change.key.first, change.key.second, change.value); });
  AppendRows(out, "traffic", traffic_.changes(), since,
             [&](const auto& change) { append("{},{},{}", change.key, change.value.messages, change.value.bytes); });
  AppendRows(out, "arrivals", arrivals_, since, [&](const auto& entry) {
    const Landing& landing = entry.value;
    append("{},{},{},{},{}", landing.peer, landing.channel, landing.block, IndexOrNone(landing.from),
           static_cast<int>(landing.way));
  });
  AppendRows(out, "events", events_, since, [&](const auto& entry) {
    const Event& event = entry.value;
    const std::string text = event.is_from_log && !log_substitute.empty() ? std::string(log_substitute) : event.text;
    append("{},{},{},{:d},{}", IndexOrNone(event.peer), Dump(Word(kSeverities, event.severity)), Dump(text),
           event.is_fault, Milliseconds(event.lasts));
  });
  return out + "}";
}

}  // namespace grapevine::webui
