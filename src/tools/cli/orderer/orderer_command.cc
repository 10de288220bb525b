// `grapevine orderer start`: an ordering service of one node, for development.
#include <CLI/CLI.hpp>
#include <memory>

#include "cli/orderer/orderer_start.h"
#include "cli/subcommands.h"

namespace grapevine::tools {

void AddOrdererCommand(CLI::App& app, CommandContext& context) {
  CLI::App* orderer = app.add_subcommand("orderer", "An ordering service of one node, for development");
  orderer->require_subcommand(1);
  CLI::App* start = orderer->add_subcommand("start", "Order transactions in place of Fabric's orderer");
  const auto settings = std::make_shared<OrdererSettings>();
  const auto add = [start](const char* flag, auto& value, const char* variable, const char* help) {
    start->add_option(flag, value, help)->envname(variable)->capture_default_str();
  };
  add("--msp-id", settings->msp_id, "ORDERER_GENERAL_LOCALMSPID", "MSP id of the orderer's organisation");
  add("--msp", settings->msp_folder, "ORDERER_GENERAL_LOCALMSPDIR", "MSP folder with its certificate and key");
  add("--data", settings->data_folder, "ORDERER_FILELEDGER_LOCATION", "Folder of the ledgers");
  add("--host", settings->host, "ORDERER_GENERAL_LISTENADDRESS", "Address to listen on");
  add("--port", settings->port, "ORDERER_GENERAL_LISTENPORT", "Port to listen on; 0: any");
  start->add_flag("--tls", settings->tls, "Use TLS")->envname("ORDERER_GENERAL_TLS_ENABLED");
  add("--tls-cert", settings->tls_certificate, "ORDERER_GENERAL_TLS_CERTIFICATE", "TLS certificate of both ports, PEM");
  add("--tls-key", settings->tls_key, "ORDERER_GENERAL_TLS_PRIVATEKEY", "Its key, PEM");
  add("--admin", settings->admin_address, "ORDERER_ADMIN_LISTENADDRESS", "Listen address for osnadmin, HOST:PORT");
  start->add_flag("--admin-tls", settings->admin_tls, "Use mutual TLS on the admin port")
      ->envname("ORDERER_ADMIN_TLS_ENABLED");
  add("--admin-client-cas", settings->admin_client_authorities, "ORDERER_ADMIN_TLS_CLIENTROOTCAS",
      "CAs of osnadmin's certificates, PEM files separated by commas");
  add("--operations", settings->operations_address, "ORDERER_OPERATIONS_LISTENADDRESS",
      "Where /healthz and /metrics are served, HOST:PORT (default: nowhere)");
  start->add_option("--block-time", settings->block_time,
                    "How long a block waits for more transactions, such as 2s (default: blocks are cut at once)");
  start->footer(
      "This is one node without consensus: use it for development, and Fabric's ordering service in production.\n"
      "A channel must name it as its only consenter. orderer.yaml is not read.\n"
      "Example:\n"
      "  grapevine orderer start --msp-id OrdererMSP --msp msp --data ledgers \\\n"
      "    --tls --tls-cert tls/server.crt --tls-key tls/server.key\n"
      "  osnadmin channel join -o 127.0.0.1:9443 -c mychannel -b mychannel.block");
  context.OnRun(*start, [&context, settings] { return RunOrderer(*settings, context.version, context.out); });
}

}  // namespace grapevine::tools
