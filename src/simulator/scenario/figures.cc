#include "scenario/figures.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace grapevine::scenario {
namespace {

constexpr std::array kFigureKinds = {
    FigureKind{"calls", Unit::kCount, "calls of applications"},
    FigureKind{"failedCalls", Unit::kCount, "calls that failed"},
    FigureKind{"unprovokedFailures", Unit::kCount, "failed or late calls that needed no faulty machine"},
    FigureKind{"knownLimits", Unit::kCount, "failed or late calls that met a known limit"},
    FigureKind{"wrongTransactions", Unit::kCount, "valid transactions that were no whole execution"},
    FigureKind{"wrongAnswers", Unit::kCount, "answers that fit no height"},
    FigureKind{"staleReads", Unit::kCount, "answers older than what their peer had shown"},
    FigureKind{"wrongEvents", Unit::kCount, "listeners with missing or surplus events"},
    FigureKind{"leakedCalls", Unit::kCount, "calls that reached the wrong organisation"},
    FigureKind{"wrongReadiness", Unit::kCount, "peers that were ready far behind, or unready without a fault"},
    FigureKind{"stranded", Unit::kCount, "Fabric peers that got no blocks without Grapevine's"},
    FigureKind{"block", Unit::kTime, "until all peers have a block, median"},
    FigureKind{"block99", Unit::kTime, "99 of 100 blocks"},
    FigureKind{"blockSlowest", Unit::kTime, "the slowest block"},
    FigureKind{"standStill", Unit::kTime, "longest stand-still of a peer"},
    FigureKind{"pullerWait", Unit::kTime, "longest wait of a healthy peer that pulls its blocks"},
    FigureKind{"followerWait", Unit::kTime, "longest wait of a healthy peer that follows a leader"},
    FigureKind{"cutOff", Unit::kTime, "longest stand-still of a peer cut from some machines"},
    FigureKind{"comeBack", Unit::kTime, "longest catching up of a peer that came (back)"},
    FigureKind{"catchUp", Unit::kTime, "until all have all, after the last block or event"},
    FigureKind{"privateCatchUp", Unit::kTime, "until all have all private data, too"},
    FigureKind{"recovery", Unit::kTime, "until all was well, after the last block or event"},
    FigureKind{"leaderless", Unit::kTime, "longest time without a leader"},
    FigureKind{"rivals", Unit::kTime, "longest time with two leaders"},
    FigureKind{"firstDetection", Unit::kTime, "until the first peer noticed that one had ended"},
    FigureKind{"detection", Unit::kTime, "until all peers noticed that one had ended"},
    FigureKind{"presumedDead", Unit::kCount, "living peers that others took for dead"},
    FigureKind{"falseDeaths", Unit::kCount, "times that a living peer was taken for dead"},
    FigureKind{"unprovokedDeaths", Unit::kCount, "false deaths without a fault at either peer"},
    FigureKind{"fabricDeaths", Unit::kCount, "false deaths among the models of Fabric's peers"},
    FigureKind{"missing", Unit::kCount, "blocks missing at the end"},
    FigureKind{"cutMissing", Unit::kCount, "blocks missing at peers cut from some machines"},
    FigureKind{"wrongChains", Unit::kCount, "peers with another chain than the orderers"},
    FigureKind{"lost", Unit::kCount, "blocks that peers had and lost"},
    FigureKind{"falseClaims", Unit::kCount, "peers that claimed blocks which they did not have"},
    FigureKind{"unjudged", Unit::kCount, "blocks not validated at the end"},
    FigureKind{"otherStates", Unit::kCount, "peers that came to another state"},
    FigureKind{"missingPrivate", Unit::kCount, "sets of private data missing at the end"},
    FigureKind{"leakedPrivate", Unit::kCount, "peers that had private data of others"},
    FigureKind{"brokenInvariants", Unit::kCount, "invariants that did not hold"},
    FigureKind{"wrongMessages", Unit::kCount, "messages that their receiver must not get"},
    FigureKind{"wrongAccess", Unit::kCount, "requests that were wrongly served or refused"},
    FigureKind{"leftovers", Unit::kCount, "traces of faults that stayed after healing"},
    FigureKind{"missedPushes", Unit::kCount, "peers that push missed after healing"},
    FigureKind{"ordererCopies", Unit::kCount, "times that the orderers sent each block"},
    FigureKind{"ordererBytes", Unit::kBytes, "sent by the orderers"},
    FigureKind{"peerBytes", Unit::kBytes, "sent by the busiest peer"},
    FigureKind{"regionBytes", Unit::kBytes, "sent from region to region"},
    FigureKind{"lineBytes", Unit::kBytes, "carried by the lines of sites"},
    FigureKind{"bytes", Unit::kBytes, "sent by all"},
    FigureKind{"messages", Unit::kCount, "messages of all"},
    FigureKind{"settled", Unit::kTime, "until the network had settled, at first"},
};

struct Scale {
  double size;
  std::string_view name;
};
constexpr std::array kTimes = {Scale{3.6e12, "h"}, Scale{6e10, "min"}, Scale{1e9, "s"}, Scale{1e6, "ms"},
                               Scale{1e3, "us"}};
constexpr std::array kSizes = {Scale{1e9, "GB"}, Scale{1e6, "MB"}, Scale{1e3, "kB"}, Scale{1, "B"}};

// Three digits, of the largest unit of which there is at least one; of minutes and hours at least two.
std::string Scaled(std::int64_t value, std::span<const Scale> scales) {
  if (value == 0) return fmt::format("0 {}", scales.back().name == "us" ? "s" : scales.back().name);
  const auto amount = static_cast<double>(value);
  const auto fits = [&](const Scale& scale) { return amount >= scale.size * (scale.size > 1e10 ? 2 : 1); };
  const auto found = std::ranges::find_if(scales, fits);
  const Scale& scale = found == scales.end() ? scales.back() : *found;
  const double scaled = amount / scale.size;
  const int digits = scaled >= 100 || scale.size == 1 ? 0 : (scaled >= 10 ? 1 : 2);
  std::string text = fmt::format("{:.{}f}", scaled, digits);
  if (text.contains('.')) {
    text.erase(text.find_last_not_of('0') + 1);
    if (text.ends_with('.')) text.pop_back();
  }
  return fmt::format("{} {}", text, scale.name);
}

}  // namespace

std::span<const FigureKind> FigureKinds() { return kFigureKinds; }

const FigureKind* FindFigure(std::string_view name) {
  const auto* const found = std::ranges::find(kFigureKinds, name, &FigureKind::name);
  return found == kFigureKinds.end() ? nullptr : found;
}

std::string FigureText(Unit unit, std::int64_t value) {
  switch (unit) {
    case Unit::kTime:
      return Scaled(value, kTimes);
    case Unit::kBytes:
      return Scaled(value, kSizes);
    case Unit::kCount:
      break;
  }
  return std::to_string(value);
}

std::string FigureText(Unit unit, const Figure& figure) {
  return (figure.is_open ? "more than " : "") + FigureText(unit, figure.value);
}

std::string FillIn(std::string_view text, const Figures& figures) {
  std::string filled;
  while (!text.empty()) {
    const std::size_t open = std::min(text.find('{'), text.size());
    filled += text.substr(0, open);
    text.remove_prefix(open);
    const std::size_t close = text.find('}');
    if (close == std::string_view::npos) return filled + std::string(text);
    const std::string_view name = text.substr(1, close - 1);
    const auto figure = figures.find(name);
    const FigureKind* kind = FindFigure(name);
    if (kind == nullptr) {
      filled += text.substr(0, close + 1);
    } else {
      filled += figure == figures.end() ? "(not measured)" : FigureText(kind->unit, figure->second);
    }
    text.remove_prefix(close + 1);
  }
  return filled;
}

}  // namespace grapevine::scenario
