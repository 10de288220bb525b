// Fabric leaves certificates to Go's standard library, so their rules are those of a release of Go
// (docs/protocol/identities.md#earlier-releases-of-go).
#pragma once

#include <array>

namespace grapevine::msp {

// Each value also stands for the releases of Go between it and the value before it.
enum class GoRelease { k1_16, k1_17, k1_18, k1_22, k1_23, k1_24, k1_25, k1_26, k1_27 };

struct FabricBuild {
  GoRelease go;
  const char* fabric;  // the last releases of Fabric that were built with it
};

// The newest comes first. An earlier one counts only for an MSP that no later one loads.
inline constexpr std::array<FabricBuild, 9> kFabricBuilds{{{GoRelease::k1_27, "2.5.17 and 3.1.6"},
                                                           {GoRelease::k1_26, "2.5.16 and 3.1.5"},
                                                           {GoRelease::k1_25, "2.5.14 and 3.1.3"},
                                                           {GoRelease::k1_24, "2.5.13 and 3.1.1"},
                                                           {GoRelease::k1_23, "2.5.12 and 3.0"},
                                                           {GoRelease::k1_22, "2.5.9"},
                                                           {GoRelease::k1_18, "2.4.9"},
                                                           {GoRelease::k1_17, "2.4.3"},
                                                           {GoRelease::k1_16, "2.4.1"}}};
inline constexpr GoRelease kNewestGo = kFabricBuilds.front().go;

}  // namespace grapevine::msp
