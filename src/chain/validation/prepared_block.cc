#include "validation/prepared_block.h"

#include <set>
#include <span>
#include <string>
#include <utility>

#include "validation/transaction_outline.h"

namespace grapevine::validation {

Rules RulesOf(const msp::ChannelConfig& config) {
  const std::set<std::string>& capabilities = config.application_capabilities();
  const auto has = [&](const char* name) { return capabilities.contains(name); };
  if (has("V2_0") || has("V2_5")) return Rules::kV2_0;
  if (has("V1_3") || has("V1_4_2")) return Rules::kV1_3;
  if (has("V1_2")) return Rules::kV1_2;
  return has("V1_1") ? Rules::kV1_1 : Rules::kV1_0;
}

base::Result<PreparedBlock> PreparedBlock::Parse(const msp::Block& block, msp::ChannelConfigPtr config) {
  GRAPEVINE_ASSIGN(auto&& parsed, ParsedBlock::Parse(block, RulesOf(*config)));
  PreparedBlock prepared{std::move(parsed), std::move(config), {}};
  prepared.signers.resize(prepared.block.transactions.size());
  return prepared;
}

base::Result<PreparedBlock> PreparedBlock::ParseValidated(const msp::Block& block) {
  if (!block.view()) return std::unexpected(block.view().error());
  ParsedBlock parsed{block.bytes(), *block.view(), {}};
  parsed.transactions.reserve(parsed.view.transactions.size());
  for (const base::ByteView envelope : parsed.view.transactions) {
    parsed.transactions.push_back(ParseValidatedTransaction(envelope));
  }
  return PreparedBlock{std::move(parsed), nullptr, {}};
}

void PreparedBlock::CheckSignatures(SignatureChecker& checker, std::size_t begin, std::size_t end) {
  checker.Check(config, RulesOf(*config), std::span(block.transactions).subspan(begin, end - begin),
                std::span(signers).subspan(begin, end - begin));
}

}  // namespace grapevine::validation
