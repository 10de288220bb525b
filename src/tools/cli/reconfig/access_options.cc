#include "cli/reconfig/access_options.h"

#include <CLI/CLI.hpp>
#include <utility>

#include "cli/subcommands.h"
#include "client/unknown_outcome.h"
#include "dev/running_networks.h"

namespace grapevine::tools::reconfig {

namespace {

base::Result<ChannelRoute> ChooseRoute(const AccessOptions& options, bool writes, std::ostream& err) {
  const runtime::ProcessEnvironment environment = runtime::ReadProcessEnvironment();
  const bool names_orderer = !options.orderers.empty();
  ClientArguments client = options.client;
  client.only_reads = !writes || names_orderer;  // A named orderer gets the update, whatever the peer is.
  auto chosen = ChooseClient(client, environment, kDevAdmin);
  // A user who names an orderer and keys does not mean a development network that happens to run.
  const bool has_peer = chosen && (!names_orderer || chosen->has_named_peer || client.given.msp_folder.empty());
  if (!has_peer && names_orderer) {
    client.given.address = options.orderers.front();
    chosen = ChooseClient(client, environment, kDevAdmin);
  }
  if (!chosen && chosen.error().code == base::ErrorCode::kNotFound && !names_orderer)
    return WithAdvice(chosen.error(), "Without a peer, name an orderer with --orderer");
  GRAPEVINE_TRY(chosen);
  ChannelRoute route{.profile = chosen->profile,
                     .channel = client.channel.empty() ? chosen->channel : client.channel,
                     .has_peer = has_peer,
                     .reads_at_peer = !names_orderer,
                     .orderers = options.orderers,
                     .orderer_tls_root = options.orderer_tls_root,
                     .orderer_host = options.orderer_host,
                     .is_development = !chosen->channel.empty(),
                     .development_msps = {}};
  if (!route.is_development) return route;
  if (writes && !chosen->has_named_peer) {
    GRAPEVINE_TRY(CheckOwnNetwork(client.folder));
  }
  NameGuessedNetwork(client.folder, err);
  GRAPEVINE_ASSIGN(const auto& network, FindRunningNetwork(client.folder));
  const DevPlan& plan = network.plan;
  for (const DevOrganization& organization : plan.organizations) route.development_msps.insert(organization.msp_id);
  if (names_orderer) return route;
  route.orderers = {plan.Address(plan.orderer().port)};
  if (plan.has_tls) route.orderer_tls_root = network.layout.TlsRoot(plan.organization(plan.orderer().msp_id));
  route.reads_at_peer = route.profile.msp_id != plan.orderer().msp_id;
  return route;
}

}  // namespace

void AddAccessOptions(CLI::App& command, AccessOptions& options) {
  command.add_option(kChannelOption, options.client.channel, "Name of the channel (default: the peer's only one)")
      ->type_name("CHANNEL");
  AddClientOptions(command, options.client);
  AddProfileOptions(command, options.client);
  command.add_option("-o,--orderer", options.orderers, "Use this orderer, and no peer; repeat it for several")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command
      .add_option("--orderer-tls-root", options.orderer_tls_root, "Its TLS CA (default: the channel's, from a peer)")
      ->type_name("FILE")
      ->needs("--orderer");
  command.add_option("--orderer-host", options.orderer_host, "The host name in its certificate, if that is another")
      ->type_name("NAME")
      ->needs("--orderer");
  CLI::Option* certificate = command
                                 .add_option("--client-cert", options.client.given.tls_certificate_file,
                                             "TLS client certificate (default: $CORE_PEER_TLS_CLIENTCERT_FILE)")
                                 ->type_name("FILE");
  certificate->needs(command
                         .add_option("--client-key", options.client.given.tls_key_file,
                                     "Its key (default: $CORE_PEER_TLS_CLIENTKEY_FILE)")
                         ->type_name("FILE"));
}

base::Result<std::unique_ptr<ChannelAccess>> OpenChannel(const AccessOptions& options, bool writes, std::ostream& err) {
  GRAPEVINE_ASSIGN(auto&& route, ChooseRoute(options, writes, err));
  return ChannelAccess::Open(std::move(route));
}

}  // namespace grapevine::tools::reconfig
