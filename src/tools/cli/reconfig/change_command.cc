// `grapevine channel change`: turns the arguments of each kind of change into an edit of the channel's configuration.
#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <utility>

#include "cli/reconfig/commands.h"
#include "cli/reconfig/signing.h"
#include "encoding/decode.h"
#include "os/read_file.h"
#include "reconfig/orderer_edits.h"
#include "reconfig/organization_edits.h"
#include "reconfig/organization_json.h"
#include "reconfig/setting_edits.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Each kind of change uses a few of these.
struct ChangeArguments {
  SigningOptions signing;
  std::string name;   // the first of two arguments, or the only one
  std::string value;  // the second
  std::vector<std::string> addresses;
  BatchLimits limits;
  OrdererEdit orderer;  // with the names of files in the place of certificates
  bool for_tls = false;
  bool for_ordering = false;
};

// `msp_id` is the user's.
using Edit = std::function<Result<void>(Draft& draft, const ChangeArguments& typed, const std::string& msp_id)>;

Result<void> RunChange(const ChangeArguments& typed, const Edit& edit, CommandContext& context) {
  const auto access = OpenChannel(typed.signing.access, !typed.signing.is_dry_run, context.err);
  GRAPEVINE_ASSIGN(const auto& current, access ? (*access)->ReadNewest() : std::unexpected(access.error()));
  const ConfigGroup& channel = current->tree.channel_group();
  Draft draft{channel};
  GRAPEVINE_TRY(edit(draft, typed, (*access)->msp_id()));
  return SignAndSubmit(typed.signing, **access,
                       {.current = current,
                        .update = ComputeUpdate((*access)->channel(), channel, draft.channel),
                        .notes = draft.notes,
                        .lacks_target = draft.lacks_target},
                       context);
}

// Passes the file's content to `use`, and names the file in an error.
Result<void> WithFile(const std::string& path, const std::function<Result<void>(const std::string&)>& use) {
  GRAPEVINE_ASSIGN(const auto& content, encoding::DecodeFile(runtime::ReadTextFile(path, "the change")));
  const auto used = use(content);
  return used ? used : base::Wrap(used.error(), "'{}'", path);
}

Result<::msp::FabricMSPConfig> ReadFolder(Draft& draft, const std::string& path, const std::string& msp_id) {
  const auto folder = encoding::DecodeFolder(runtime::ReadMspFolder(path));
  auto definition = folder ? ReadPublicMsp(draft, *folder, msp_id) : std::unexpected(folder.error());
  return definition ? definition : base::Wrap(definition.error(), "the MSP folder '{}'", path);
}

Result<ConfigGroup> ReadOrganization(Draft& draft, const ChangeArguments& typed) {
  std::error_code ignored;
  const std::size_t equals = std::filesystem::exists(typed.name, ignored) ? std::string::npos : typed.name.find('=');
  const std::string msp_id = equals == std::string::npos ? "" : typed.name.substr(0, equals);
  const std::string path = typed.name.substr(equals + 1);
  if (std::filesystem::is_directory(path, ignored)) {
    if (msp_id.empty()) return Fail(ErrorCode::kInvalid, "a folder does not tell its MSP id; write MSPID={}", path);
    const auto definition = ReadFolder(draft, path, msp_id);
    return definition ? MakeOrganization(*definition, typed.for_ordering) : std::unexpected(definition.error());
  }
  GRAPEVINE_ASSIGN(const auto& text, encoding::DecodeFile(runtime::ReadTextFile(path, "the organisation")));
  auto group = ParseOrganizationJson(text);
  if (!group) return base::Wrap(group.error(), "'{}'", path);
  if (msp_id.empty() || msp_id == MspOf(*group).name()) return group;
  return Fail(ErrorCode::kInvalid, "'{}' describes {}, not {}", path, Printable(MspOf(*group).name()), msp_id);
}

Result<void> EditAddOrganization(Draft& draft, const ChangeArguments& typed, const std::string& /*msp_id*/) {
  GRAPEVINE_ASSIGN(auto&& group, ReadOrganization(draft, typed));
  if (!typed.for_ordering && !AddressesIn(group, kEndpointsValue).empty()) {
    return Fail(ErrorCode::kInvalid, "'{}' has orderers' endpoints; add --ordering, or name its folder as MSPID=FOLDER",
                typed.name);
  }
  if (!typed.for_ordering) group.mutable_values()->erase(kEndpointsValue);
  for (const std::string& address : typed.addresses) {
    GRAPEVINE_TRY(ParseAddress(address));
  }
  if (!typed.addresses.empty()) PutAddresses(group, kEndpointsValue, typed.addresses);
  return AddOrganization(draft, typed.for_ordering ? kOrdererGroup : kApplicationGroup, std::move(group));
}

Edit WithCertificates(Result<void> (*edit)(Draft&, const OrdererEdit&)) {
  return [edit](Draft& draft, const ChangeArguments& typed, const std::string&) -> Result<void> {
    OrdererEdit orderer = typed.orderer;
    for (std::string* file : {&orderer.server_certificate, &orderer.client_certificate, &orderer.identity}) {
      if (file->empty()) continue;
      GRAPEVINE_ASSIGN(const auto& text,
                       encoding::DecodeFile(runtime::ReadTextFile(*file, "the orderer's certificate")));
      if (text.empty()) return Fail(ErrorCode::kInvalid, "'{}' is empty", *file);
      *file = text;
    }
    return edit(draft, orderer);
  };
}

// Adds the kinds of change below one command, whose options they share.
struct ChangeTable {
  CLI::App& parent;
  std::shared_ptr<ChangeArguments> typed;
  CommandContext& context;

  CLI::App& Add(const char* name, const char* description, const char* example, const Edit& edit) const {
    CLI::App& command = *parent.add_subcommand(name, description)->fallthrough();
    command.footer(fmt::format(
        "It takes the options of `grapevine channel change`.\nExample:\n  grapevine channel change {}", example));
    context.OnRun(command, [arguments = typed, edit, &run = context] { return RunChange(*arguments, edit, run); });
    return command;
  }
};

template <typename Value>
void Require(CLI::App& command, const char* name, Value& value, const char* description) {
  command.add_option(name, value, description)->type_name("")->required();
}

void AddSettingChanges(const ChangeTable& table) {
  ChangeArguments& typed = *table.typed;
  CLI::App& anchors =
      table.Add("anchor-peer", "Replace this organisation's anchor peers", "anchor-peer peer0.org1.example.com:7051",
                [](Draft& draft, const ChangeArguments& given, const std::string& msp_id) {
                  return SetAnchorPeers(draft, msp_id, given.addresses);
                });
  Require(anchors, "ADDRESS", typed.addresses, "HOST:PORT of each");
  CLI::App& timeout =
      table.Add("batch-timeout", "Set how long a block waits for further transactions", "batch-timeout 500ms",
                [](Draft& draft, const ChangeArguments& given, const std::string&) {
                  return SetBatchTimeout(draft, given.name);
                });
  Require(timeout, "DURATION", typed.name, "Such as 500ms or 2s");
  CLI::App& size = table.Add(
      "batch-size", "Set the limits of a block", "batch-size 500 --preferred-bytes 2MB",
      [](Draft& draft, const ChangeArguments& given, const std::string&) { return SetBatchSize(draft, given.limits); });
  size.add_option("COUNT", typed.limits.transactions, "The most transactions in a block")->type_name("");
  size.add_option("--max-bytes", typed.limits.max_bytes, "The largest transaction, and with BFT the largest block")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->type_name("SIZE");
  size.add_option("--preferred-bytes", typed.limits.preferred_bytes, "The size at which a block is cut")
      ->transform(CLI::AsSizeValue(false).description(""))
      ->type_name("SIZE");
  CLI::App& acl =
      table.Add("acl", "Set who may use a service of the peers", "acl event/Block /Channel/Application/Writers",
                [](Draft& draft, const ChangeArguments& given, const std::string&) {
                  return SetAcl(draft, given.name, given.value);
                });
  Require(acl, "RESOURCE", typed.name, "Such as peer/Propose or qscc/GetBlockByNumber");
  Require(acl, "POLICY", typed.value, "The path of a policy");
  CLI::App& policy =
      table.Add("policy", "Set or add a policy", "policy /Channel/Application/Endorsement 'ANY Endorsement'",
                [](Draft& draft, const ChangeArguments& given, const std::string&) {
                  return SetPolicy(draft, given.name, given.value);
                });
  Require(policy, "PATH", typed.name, "Such as /Channel/Application/Org1MSP/Writers");
  Require(policy, "RULE", typed.value, "Such as \"OR('Org1MSP.admin','Org1MSP.client')\" or 'MAJORITY Admins'");
  CLI::App& capability = table.Add("capability", "Add a capability", "capability application V2_5",
                                   [](Draft& draft, const ChangeArguments& given, const std::string&) {
                                     return AddCapability(draft, given.name, given.value);
                                   });
  Require(capability, "GROUP", typed.name, "channel, orderer or application");
  Require(capability, "NAME", typed.value, "Such as V2_5 or V3_0");
}

void AddOrganizationChanges(const ChangeTable& table) {
  ChangeArguments& typed = *table.typed;
  CLI::App& add = table.Add("add-org", "Add an organisation", "add-org Org3MSP=org3/msp", EditAddOrganization);
  Require(add, "ORGANISATION", typed.name, "MSPID=MSP-FOLDER, or a file of `configtxgen -printOrg`");
  add.add_flag("--ordering", typed.for_ordering, "Add it to the ordering service");
  add.add_option("--endpoint", typed.addresses, "Where one of its orderers serves")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false)
      ->needs("--ordering");
  CLI::App& remove =
      table.Add("remove-org", "Remove an organisation", "remove-org Org3MSP",
                [](Draft& draft, const ChangeArguments& given, const std::string&) {
                  return RemoveOrganization(draft, given.for_ordering ? kOrdererGroup : kApplicationGroup, given.name);
                });
  Require(remove, "MSPID", typed.name, "Its MSP id");
  remove.add_flag("--ordering", typed.for_ordering, "Remove it from the ordering service");
  CLI::App& revoke = table.Add(
      "revoke", "Add a revocation list to this organisation's", "revoke crl.pem",
      [](Draft& draft, const ChangeArguments& given, const std::string& msp_id) {
        return WithFile(given.name, [&](const std::string& file) { return AddRevocationLists(draft, msp_id, file); });
      });
  Require(revoke, "FILE", typed.name, "The list, in PEM or DER");
  CLI::App& add_ca = table.Add("add-ca", "Add a root, intermediate or TLS CA to this organisation", "add-ca ca2.pem",
                               [](Draft& draft, const ChangeArguments& given, const std::string& msp_id) {
                                 return WithFile(given.name, [&](const std::string& file) {
                                   return AddAuthorities(draft, msp_id, file, given.for_tls);
                                 });
                               });
  Require(add_ca, "FILE", typed.name, "Its certificate, or a chain");
  add_ca.add_flag("--tls", typed.for_tls, "It issues TLS certificates, not identities");
  CLI::App& remove_ca = table.Add("remove-ca", "Remove a CA from this organisation", "remove-ca ca.pem",
                                  [](Draft& draft, const ChangeArguments& given, const std::string& msp_id) {
                                    return WithFile(given.name, [&](const std::string& file) {
                                      return RemoveAuthorities(draft, msp_id, file, given.for_tls);
                                    });
                                  });
  Require(remove_ca, "FILE", typed.name, "Its certificate, or a chain");
  remove_ca.add_flag("--tls", typed.for_tls, "Remove it only as a TLS CA");
  CLI::App& replace =
      table.Add("msp", "Replace this organisation's MSP, and keep its revocation lists", "msp org1/msp",
                [](Draft& draft, const ChangeArguments& given, const std::string& msp_id) {
                  const auto definition = ReadFolder(draft, given.name, msp_id);
                  return definition ? ReplaceMsp(draft, *definition) : std::unexpected(definition.error());
                });
  Require(replace, "FOLDER", typed.name, "The MSP folder; its private keys are left out");
}

void AddOrdererChanges(const ChangeTable& table) {
  OrdererEdit& typed = table.typed->orderer;
  CLI::App& add =
      table.Add("add", "Add a consenter and its endpoint",
                "orderer add orderer4.example.com:7050 --tls-cert server.crt", WithCertificates(AddOrderer));
  CLI::App& remove = table.Add("remove", "Remove a consenter and its endpoint",
                               "orderer remove orderer4.example.com:7050", WithCertificates(RemoveOrderer));
  CLI::App& move = table.Add("move", "Give a consenter and its endpoint another address",
                             "orderer move old.example.com:7050 new.example.com:7050 --tls-cert server.crt",
                             WithCertificates(AlterOrderer));
  CLI::App& renew =
      table.Add("renew", "Replace a consenter's certificates",
                "orderer renew orderer1.example.com:7050 --tls-cert server.crt", WithCertificates(AlterOrderer));
  for (CLI::App* command : {&add, &remove, &move, &renew})
    Require(*command, "ADDRESS", typed.address, "HOST:PORT at which the other consenters reach it");
  Require(move, "NEW", typed.new_address, "Its new HOST:PORT");
  for (CLI::App* command : {&add, &remove, &move})
    command->add_option("--endpoint", typed.endpoint, "Where it serves peers, if that is another address")
        ->type_name("HOST:PORT");
  add.add_flag("--no-endpoint", typed.omits_endpoint, "Leave the endpoint for a repeat, once it has joined")
      ->excludes("--endpoint");
  move.add_option("--new-endpoint", typed.new_endpoint, "Where it will serve them")->type_name("HOST:PORT");
  for (CLI::App* command : {&add, &move, &renew}) {
    command->add_option("--tls-cert", typed.server_certificate, "Its TLS certificate")->type_name("FILE");
    command
        ->add_option("--cluster-client-cert", typed.client_certificate,
                     "The one with which it dials, if that is another")
        ->type_name("FILE");
    command->add_option("--identity", typed.identity, "With BFT, the certificate in its signcerts")->type_name("FILE");
  }
}

}  // namespace

void AddChangeCommand(CLI::App& channel, CommandContext& context) {
  CLI::App& change =
      *channel.add_subcommand("change", "Make and sign an update, and submit it if its signatures suffice");
  const auto typed = std::make_shared<ChangeArguments>();
  change
      .add_option("--out", typed->signing.file,
                  "The file for further signers (default: CHANNEL-update.pb, numbered if taken)")
      ->type_name("FILE");
  AddSigningOptions(change, typed->signing);
  AddSettingChanges({change, typed, context});
  AddOrganizationChanges({change, typed, context});
  CLI::App& orderer = *change.add_subcommand("orderer", "Add, remove or move an orderer, or renew its certificates");
  AddOrdererChanges({orderer, typed, context});
  orderer.fallthrough()->require_subcommand(1)->footer(
      "Example:\n  grapevine channel change orderer renew orderer1.example.com:7050 --tls-cert server.crt");
  change.require_subcommand(1)->footer(
      "The exit status is 0 if a block has the change, 2 if its file must go to others, and 1 after an error.\n"
      "Repeating a command is safe.\n"
      "Examples:\n"
      "  grapevine channel change anchor-peer peer0.org1.example.com:7051\n"
      "  grapevine channel change add-org Org3MSP=org3/msp --out org3.pb\n"
      "  grapevine channel change batch-timeout 1s -c mychannel --orderer localhost:7050 --orderer-tls-root tlsca.pem");
}

}  // namespace grapevine::tools::reconfig
