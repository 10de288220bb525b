// Numbers as CouchDB has them: whole numbers are exact at any size, all others are doubles. Internal to the library.
//
// Pure functions, any thread.
#pragma once

#include <string>

#include "base/bytes.h"
#include "query/value.h"

namespace grapevine::query {

__extension__ using Integer = __int128;

// Reads a JSON number of a query, which reaches CouchDB with the digits that it has.
Number ReadAskedNumber(base::ByteView text);
// Reads a JSON number of a value, which a Fabric peer rounds to a double before it sends it to CouchDB.
Number ReadStoredNumber(base::ByteView text);
// Appends the text that a Fabric peer reads from CouchDB.
void WriteNumber(const Number& number, std::string& out);

// Whether the number is a whole one that an Integer holds. Larger ones, of 38 digits and more, are only doubles here.
bool FitsInteger(const Number& number);
Integer ToInteger(const Number& number);
Number FromInteger(Integer integer);

// Whether a whole number leaves `rest` when it is divided by `divisor`, which is not 0.
bool LeavesRest(const Number& number, const Number& divisor, const Number& rest);

}  // namespace grapevine::query
