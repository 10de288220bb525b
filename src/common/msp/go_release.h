// Fabric leaves certificates to Go's standard library, so their rules are those of a release of Go
// (docs/protocol/identities.md#earlier-releases-of-go).
#pragma once

#include <array>

namespace grapevine::msp {

// Each value also stands for the releases of Go between it and the value before it.
enum class GoRelease { kV1_16, kV1_17, kV1_18, kV1_22, kV1_23, kV1_24, kV1_25, kV1_26, kV1_27 };

struct FabricBuild {
  GoRelease go;
  const char* fabric;  // the last releases of Fabric that were built with it
};

// The newest comes first. An earlier one counts only for an MSP that no later one loads.
inline constexpr std::array<FabricBuild, 9> kFabricBuilds{{{GoRelease::kV1_27, "2.5.17 and 3.1.6"},
                                                           {GoRelease::kV1_26, "2.5.16 and 3.1.5"},
                                                           {GoRelease::kV1_25, "2.5.14 and 3.1.3"},
                                                           {GoRelease::kV1_24, "2.5.13 and 3.1.1"},
                                                           {GoRelease::kV1_23, "2.5.12 and 3.0"},
                                                           {GoRelease::kV1_22, "2.5.9"},
                                                           {GoRelease::kV1_18, "2.4.9"},
                                                           {GoRelease::kV1_17, "2.4.3"},
                                                           {GoRelease::kV1_16, "2.4.1"}}};
inline constexpr GoRelease kNewestGo = kFabricBuilds.front().go;

}  // namespace grapevine::msp
