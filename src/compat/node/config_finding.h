// config/finding.h in this namespace; see configuration.h.
#pragma once

#include "config/finding.h"
#include "node/configuration.h"
