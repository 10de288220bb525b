// How far a word is from the one that was probably meant.
#pragma once

#include <cstddef>
#include <string_view>

namespace grapevine::config {

// How many characters have to be inserted, removed or replaced; case does not count. Takes as many steps as the product
// of both lengths.
std::size_t EditDistance(std::string_view a, std::string_view b);

}  // namespace grapevine::config
