// std::stable_sort by a time, without the part of the standard library that clang refuses as deprecated.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

namespace grapevine::scenario {

// Elements of equal time keep their order. Quick for what is nearly in order.
template <typename T, typename Time>
void SortByTime(std::vector<T>& elements, Time T::* time) {
  std::vector<T> sorted;
  sorted.reserve(elements.size());
  for (T& element : elements) {
    const auto place = std::ranges::upper_bound(sorted, element.*time, {}, time);
    sorted.insert(place, std::move(element));
  }
  elements = std::move(sorted);
}

}  // namespace grapevine::scenario
