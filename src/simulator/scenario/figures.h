// What a run is measured by: the figures that scenarios bound, answers quote and reports list.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

namespace grapevine::scenario {

enum class Unit { kTime, kBytes, kCount };

struct FigureKind {
  std::string_view name;  // in scenarios and JSON
  Unit unit;
  std::string_view meaning;  // shown to people before the figure
};

// Returns all kinds of figures in the order of reports.
std::span<const FigureKind> FigureKinds();
// Null: there is none of that name.
const FigureKind* FindFigure(std::string_view name);

struct Figure {
  std::int64_t value = 0;  // nanoseconds, bytes, or a number
  bool is_open = false;    // it was still growing when the run ended
  std::string where = {};  // the machine where it was measured, if that matters
};

using Figures = std::map<std::string, Figure, std::less<>>;

// "1.25 s", "3.4 MB", "17".
std::string FigureText(Unit unit, std::int64_t value);
// Formats a figure, with "more than" in front if it is still open.
std::string FigureText(Unit unit, const Figure& figure);

// `text` with each {name} replaced by the figure's text.
std::string FillIn(std::string_view text, const Figures& figures);

}  // namespace grapevine::scenario
