// What the attributes of an identity allow it to do at its certificate authority. Pure functions. The checks return
// why something is not allowed, or an empty text.
#pragma once

#include <string>
#include <string_view>

#include "ca/registry.h"

namespace grapevine::ca {

inline constexpr char kRegistrarRoles[] = "hf.Registrar.Roles";

// Tells whether the affiliation `inner` is `outer` or lies below it.
bool IsWithin(std::string_view inner, std::string_view outer);

// `right` is an attribute such as hf.Revoker.
std::string CheckRight(const Identity& caller, const std::string& right);
std::string CheckRegistrar(const Identity& caller);
std::string CheckAffiliation(const Identity& caller, const std::string& affiliation);
// A registrar manages the identities of its roles within its affiliation.
std::string CheckManages(const Identity& caller, const Identity& other);
// Checks the attributes that the caller gives to an identity; `resulting` are all that the identity has then.
std::string CheckAttributes(const Identity& caller, const Attributes& given, const Attributes& resulting);

}  // namespace grapevine::ca
