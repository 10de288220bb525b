// The indexes of the packages that run here: they decide in which order the rows of rich queries come. Internal to the
// library.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "query/index.h"

namespace grapevine::endorsement {

// The indexes of one package by collection; the empty name stands for the public state.
using PackageIndexes = std::map<std::string, std::vector<query::Index>>;
// The indexes of all known packages, by package id.
using KnownIndexes = std::map<std::string, std::shared_ptr<const PackageIndexes>>;

// Definitions of which CouchDB makes nothing are left out, as by Fabric's peers. Any thread.
PackageIndexes ReadPackageIndexes(base::ByteView package);

}  // namespace grapevine::endorsement
