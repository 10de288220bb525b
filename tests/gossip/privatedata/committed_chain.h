// The frozen test doubles of tests/api/releases include this former path, which only an installed Grapevine has.
#pragma once

#include "privatedata/sets/committed_chain.h"
