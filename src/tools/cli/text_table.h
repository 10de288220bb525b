// Tables for terminals.
#pragma once

#include <ostream>
#include <string>
#include <vector>

namespace grapevine::tools {

// Rows of equal length; the first one is the head.
using TextTable = std::vector<std::vector<std::string>>;

// Columns are as wide as their widest cell. What does not belong on a terminal is escaped.
void PrintRows(const TextTable& table, std::ostream& out);

}  // namespace grapevine::tools
