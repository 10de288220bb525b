// Keeps TlsChannel, the former name of TlsConnection, available to programs.
#pragma once

#include "rpc/tls_connection.h"  // IWYU pragma: export
