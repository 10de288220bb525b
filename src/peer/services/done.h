// The callback with which the services report the result of an operation.
#pragma once

#include <functional>

#include "base/result.h"

namespace grapevine::services {

template <typename T>
using Done = std::move_only_function<void(base::Result<T>)>;

}  // namespace grapevine::services
