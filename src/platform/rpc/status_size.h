// Makes a status fit into the header block that carries it. Pure functions.
#pragma once

#include <cstddef>

#include "base/status.h"

namespace grapevine::rpc {

// Returns the size of the status's header fields, as HTTP/2 counts a header list.
std::size_t HeaderBytesOf(const base::Status& status);

// Returns a status of at most `max_bytes`, or the bare code if even that is larger. Long texts keep their beginning, in
// whole UTF-8 characters, and say that they were shortened: the message, and those in google.rpc.Status and in its
// gateway.ErrorDetail. Details that do not fit even so are left out whole, and so are details that do not decode.
base::Status Shorten(const base::Status& status, std::size_t max_bytes);

}  // namespace grapevine::rpc
