#include "dev/check/reporter.h"

#include "dev/check/mistakes.h"

namespace grapevine::tools::check {

Reporter::Reporter(const DevWorld& world, CallLog& calls)
    : world_(world), calls_(calls), findings_(world.plan.chaincodes) {
  const auto executed = [this](const LoggedCall& call, const endorsement::Execution& execution) {
    const bool is_answered = call.kind == CallKind::kQuery && execution.error.empty();
    for (const auto& finding :
         {FindSortWithoutIndex(execution), FindQueryWithoutIndex(execution), FindCutQuery(execution),
          is_answered ? FindWriteOfQuery(EffectsOf(execution)) : std::nullopt}) {
      if (finding) Report({call.id, call.chaincode, call.function}, finding);
    }
  };
  // The log of calls writes this warning itself.
  const auto asked_late = [this](const LoggedCall& call) {
    findings_.Add(call.chaincode, call.function,
                  {FindingKind::kLateRequest, "used the ledger after the transaction had ended", {}});
  };
  const auto found = [this](auto& call, auto& finding) { Report({call.id, call.chaincode, call.function}, finding); };
  observing_ = calls.Observe({.first_executed = executed, .asked_late = asked_late, .found = found});
}

void Reporter::Report(const CallName& call, const std::optional<Finding>& finding) {
  if (!finding) return;
  const bool is_first = findings_.Add(call.chaincode, call.function, *finding);
  if (findings_.IsAccepted(finding->kind, call.chaincode, call.function)) return;
  calls_.Warn(call.id, fmt::format("{} [{}]", finding->text, NameOfFinding(finding->kind)), is_first);
}

void Reporter::CheckPackage(const std::string& name, const BuiltChaincode& chaincode) {
  const auto report = [&](FindingKind kind, std::vector<std::string> problems) {
    for (const std::string& problem : findings_.SetPackageProblems(name, std::move(problems), kind)) {
      world_.Say(fmt::format("Warning: {}chaincode {}: {} [{}]", IsRefusedByFabric(kind) ? "Fabric would refuse " : "",
                             name, problem, NameOfFinding(kind)));
    }
  };
  report(FindingKind::kPackage, FindPackageProblems(chaincode, world_.layout.own()));
  for (const FindingKind kind : kBuildKinds) {
    const bool is_exempt = chaincode.is_service && IsRefusedByFabric(kind);  // Fabric does not build a service.
    report(kind, is_exempt ? std::vector<std::string>() : ReadBuildProblems(chaincode, NameOfFinding(kind)));
  }
  calls_.SetRefusals(findings_.PackageLines());
}

}  // namespace grapevine::tools::check
