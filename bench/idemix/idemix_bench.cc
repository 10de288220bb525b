// Cost of an Idemix issuer's key, of an identity that is new, and of a signature.
#include <benchmark/benchmark.h>

#include <string>

#include "msp/idemix_vectors.h"
#include "msp/msp.h"

namespace grapevine::msp {
namespace {

MspPtr MakeIdemixMsp(const std::string& config) { return Msp::CreateIdemix("Org3MSP", config, MspVersion::kV1_4_3); }

void BM_IdemixKey(benchmark::State& state) {
  const std::string config = IdemixConfig();
  for ([[maybe_unused]] auto _ : state) {
    if (!MakeIdemixMsp(config)->CheckIssuerKey()) state.SkipWithError("refused");
  }
}
BENCHMARK(BM_IdemixKey)->Unit(benchmark::kMillisecond);

// Decodes an identity and verifies its proof. The signature of its epoch is verified only the first time.
void BM_IdemixIdentity(benchmark::State& state) {
  const MspPtr msp = MakeIdemixMsp(IdemixConfig());
  const std::string id_bytes = IdemixSigner().id_bytes();
  for ([[maybe_unused]] auto _ : state) {
    if (!msp->Deserialize(id_bytes).value()->validation()) state.SkipWithError("refused");
  }
}
BENCHMARK(BM_IdemixIdentity)->Unit(benchmark::kMillisecond);

void BM_IdemixSignature(benchmark::State& state) {
  const IdemixSigner signer;
  const IdentityPtr identity = MakeIdemixMsp(IdemixConfig())->Deserialize(signer.id_bytes()).value();
  const std::string message(300, 'm');
  const std::string signature = signer.Sign(message);
  for ([[maybe_unused]] auto _ : state) {
    if (!identity->Verify(message, signature)) state.SkipWithError("refused");
  }
}
BENCHMARK(BM_IdemixSignature)->Unit(benchmark::kMillisecond);

}  // namespace
}  // namespace grapevine::msp

BENCHMARK_MAIN();
