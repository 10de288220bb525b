#include "endorsement/package_call.h"

#include <fmt/format.h>

#include <utility>

#include "endorsement/lifecycle.h"
#include "peer/lifecycle/lifecycle.pb.h"

namespace grapevine::endorsement {

using base::Result;

void PackageCall::Start(const std::string& function, const std::string& arguments) {
  function_ = function;
  if (function == "InstallChaincode") return Install(arguments);
  if (function == "GetInstalledChaincodePackage") return Read(arguments);
  Query(arguments);
}

void PackageCall::Respond(protos::Response response) {
  const auto respond = std::move(respond_);  // may destroy this object
  respond(std::move(response));
}

void PackageCall::Fail(const base::Error& error) {
  pending_ = context_.environment.executor.After({}, [this, error] { Respond(LifecycleFailure(function_, error)); });
}

void PackageCall::Install(const std::string& arguments) {
  auto parsed = ParseLifecycleArguments<::lifecycle::InstallChaincodeArgs>(function_, arguments);
  if (!parsed) return Fail(parsed.error());
  pending_ = context_.parts.packages->Install(base::Bytes(std::move(*parsed->mutable_chaincode_install_package())),
                                              [this](const Result<std::string>& id) {
                                                if (!id) return Respond(LifecycleFailure(function_, id.error()));
                                                ::lifecycle::InstallChaincodeResult result;
                                                result.set_package_id(*id);
                                                result.set_label(context_.installed()->labels().at(*id));
                                                Respond(SuccessResponse(result.SerializeAsString()));
                                              });
}

void PackageCall::Read(const std::string& arguments) {
  const auto parsed = ParseLifecycleArguments<::lifecycle::GetInstalledChaincodePackageArgs>(function_, arguments);
  if (!parsed) return Fail(parsed.error());
  pending_ = context_.parts.packages->Read(parsed->package_id(), [this](Result<std::string> package) {
    if (!package) {
      return Respond(
          LifecycleFailure(function_, base::Wrap(package.error(), "could not load cc install package").error()));
    }
    ::lifecycle::GetInstalledChaincodePackageResult result;
    result.set_chaincode_install_package(std::move(*package));
    Respond(SuccessResponse(result.SerializeAsString()));
  });
}

void PackageCall::Query(const std::string& arguments) {
  if (function_ == "QueryInstalledChaincode") {
    const auto parsed = ParseLifecycleArguments<::lifecycle::QueryInstalledChaincodeArgs>(function_, arguments);
    if (!parsed) return Fail(parsed.error());
    package_id_ = parsed->package_id();
    if (!context_.installed()->labels().contains(package_id_)) {
      return Fail({.code = base::ErrorCode::kInvalid,
                   .message = fmt::format("could not find chaincode with package id '{}'", package_id_)});
    }
  }
  channels_ = context_.channels.Names();
  FindReferences();
}

void PackageCall::FindReferences() {
  // A channel may have been left meanwhile.
  while (!channels_.empty() && context_.channels.Find(channels_.back()) == nullptr) channels_.pop_back();
  if (channels_.empty()) {
    pending_ = context_.environment.executor.After({}, [this] { Describe(); });
    return;
  }
  const std::string name = std::move(channels_.back());
  channels_.pop_back();
  committer::ChannelView& channel = *context_.channels.Find(name);
  using Invocable = Result<std::map<std::string, InvocableChaincode>>;
  const auto list = [config = channel.config(), organization = context_.parts.msp->id(),
                     packages = context_.installed()](const committer::StateView& state) -> Invocable {
    return ListInvocable(state, *config, organization, *packages);
  };
  const auto listed = [this, name](Invocable invocable) {
    // A package in use would look unused if the channel were left out.
    if (!invocable)
      return Fail(base::Wrap(invocable.error(), "the chaincodes of channel {} are not known", name).error());
    if (!invocable->empty()) invocable_[name] = std::move(*invocable);
    FindReferences();
  };
  // A stopped or disputed channel is described at its height, so that it does not hide the packages of others.
  // So is a new ledger, because scripts install their packages while it catches up.
  if ((!channel.current_height() && !channel.is_rebuilding()) || channel.first_catch_up()) {
    pending_ = channel.ReadState(list, listed);
    return;
  }
  const auto invocable = std::make_shared<Invocable>();
  pending_ = channel.OpenState(
      [invocable, list](Result<std::shared_ptr<const committer::StateView>> state) {
        *invocable = state ? list(**state) : std::unexpected(state.error());
      },
      [invocable, listed] { listed(std::move(*invocable)); });
}

void PackageCall::Describe() {
  const auto describe = [&](const std::string& id, const std::string& label) {
    ::lifecycle::QueryInstalledChaincodeResult package;
    package.set_package_id(id);
    package.set_label(label);
    for (const auto& [channel, invocable] : invocable_) {
      for (const auto& [name, chaincode] : invocable) {
        if (chaincode.package_id != id) continue;
        auto& reference = *(*package.mutable_references())[channel].add_chaincodes();
        reference.set_name(name);
        reference.set_version(chaincode.version);
      }
    }
    return package;
  };
  const auto packages = context_.installed();
  if (function_ == "QueryInstalledChaincode") {
    return Respond(SuccessResponse(describe(package_id_, packages->labels().at(package_id_)).SerializeAsString()));
  }
  ::lifecycle::QueryInstalledChaincodesResult result;
  for (const auto& [id, label] : packages->labels()) *result.add_installed_chaincodes() = describe(id, label);
  Respond(SuccessResponse(result.SerializeAsString()));
}

}  // namespace grapevine::endorsement
