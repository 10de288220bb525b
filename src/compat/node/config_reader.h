// config/reader.h in this namespace; see configuration.h.
#pragma once

#include "config/reader.h"
#include "node/configuration.h"
