// config/sections.h in this namespace; see configuration.h.
#pragma once

#include "config/sections.h"
#include "node/configuration.h"
