#include "cli/text_table.h"

#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "client/printable.h"

namespace grapevine::tools {

void PrintRows(const TextTable& table, std::ostream& out) {
  std::vector<std::size_t> widths(table.front().size());
  for (const auto& row : table) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], Printable(row[i]).size());
  }
  for (const auto& row : table) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}", Printable(row[i]), widths[i] + 2);
    line.erase(line.find_last_not_of(' ') + 1);
    fmt::print(out, "{}\n", line);
  }
}

}  // namespace grapevine::tools
