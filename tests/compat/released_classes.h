// The classes that the tests of release 1fe1f001 derived from its interfaces. The frozen files are unchanged.
// Today's tests have classes of the same names in the same program, so these get other names here.
#pragma once

// NOLINTBEGIN(readability-identifier-naming)
#define GivenState ReleasedSnapshot
#include "api/releases/03-1fe1f001/endorsement/given_state.h.frozen"
#undef GivenState

#define PlayedChain ReleasedPlayedChain
#include "api/releases/03-1fe1f001/privatedata/played_chain.h.frozen"
#undef PlayedChain

#define GivenState ReleasedState
#define Judged WithReleasedCodes
#define JudgedChain ReleasedChain
#include "api/releases/03-1fe1f001/services/judged_chain.h.frozen"
#undef JudgedChain
#undef Judged
#undef GivenState
// NOLINTEND(readability-identifier-naming)
