// Command lines of `peer`, a word in each line, and the texts that its flags and variables carry.
#include <cstddef>
#include <cstdint>
#include <sstream>
#include <string>
#include <vector>

#include "cli/peer/chaincode_input.h"
#include "cli/peer/command_help.h"
#include "cli/peer/go_format.h"
#include "cli/peer/log_pattern.h"
#include "cli/peer/peer_program.h"
#include "client/grpc_target.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace tools = grapevine::tools;
  static const tools::PeerCommand root = tools::PeerCommandTree();
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(tools::ParseChaincodeArguments(text));
  static_cast<void>(tools::ParseTransientMap(text));
  static_cast<void>(tools::EndpointOfTarget(text));
  tools::HostOfOverride(text);
  static_cast<void>(tools::FormatLogLine(text, {.message = "message"}));
  protos::Response response;
  response.set_payload(text);
  tools::GoText(response);
  std::vector<std::string> words;
  std::istringstream lines(text);
  for (std::string word; std::getline(lines, word);) words.push_back(word);
  if (const auto parsed = tools::ParsedCommand::Parse(root, words)) {
    static_cast<void>(parsed->CheckRequired());
    tools::PeerHelp(*parsed);
  }
  return 0;
}
