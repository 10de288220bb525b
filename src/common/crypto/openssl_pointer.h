// Owners of OpenSSL's objects.
#pragma once

#include <memory>

namespace grapevine::crypto {

template <auto Free>
struct OpenSslDeleter {
  template <typename T>
  void operator()(T* object) const {
    Free(object);
  }
};
template <typename T, auto Free>
using OpenSslPointer = std::unique_ptr<T, OpenSslDeleter<Free>>;

}  // namespace grapevine::crypto
