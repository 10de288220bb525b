// Compares the node's answer to a request with the recorded one.
#pragma once

#include <string>

#include "couchdb/answers/recording.h"

namespace grapevine::couchdb_answers {

// Returns the first difference; empty if there is none. The ids and times of transactions, which no replay can repeat,
// are not compared.
std::string FirstDifference(const Answer& recorded, const Answer& own);

// Returns the rule of docs/develop/rich-queries.md#differences-from-couchdb that allows the answers to differ; empty if
// there is none.
std::string ExclusionOf(const Arguments& arguments, const Answer& recorded, const Answer& own);

}  // namespace grapevine::couchdb_answers
