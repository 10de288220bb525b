#include "config/edit_distance.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "config/keys.h"

namespace grapevine::config {

std::size_t EditDistance(std::string_view a, std::string_view b) {
  const auto same = [](char x, char y) {
    return !KeyLess()(std::string_view(&x, 1), std::string_view(&y, 1)) &&
           !KeyLess()(std::string_view(&y, 1), std::string_view(&x, 1));
  };
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    std::size_t diagonal = row[0];
    row[0] = i + 1;
    for (std::size_t k = 0; k < b.size(); ++k) {
      const std::size_t replaced = diagonal + (same(a[i], b[k]) ? 0 : 1);
      diagonal = row[k + 1];
      row[k + 1] = std::min({replaced, row[k] + 1, diagonal + 1});
    }
  }
  return row.back();
}

}  // namespace grapevine::config
