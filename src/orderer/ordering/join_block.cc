#include "ordering/join_block.h"

#include "ledger/channel_name.h"
#include "ordering/config_tree.h"

namespace grapevine::ordering {

using base::ErrorCode;
using base::Fail;
using base::Result;

Result<ChannelRulesPtr> ReadJoinBlock(const msp::Block& block) {
  if (!block.is_config() || !block.view()->has_header) return Fail(ErrorCode::kInvalid, "block is not a config block");
  const msp::BlockView& view = *block.view();
  if (view.metadata.empty()) return Fail(ErrorCode::kInvalid, "invalid block: does not have metadata");
  if (view.DataHash().view() != view.header.data_hash) {
    return Fail(ErrorCode::kInvalid, "invalid block: Header.DataHash is different from Hash(block.Data)");
  }
  if (view.header.number > 0 && msp::LastConfigIndex(view).value_or(0) != view.header.number) {
    return Fail(ErrorCode::kInvalid, "invalid block: its metadata does not name block {} as the last config block",
                view.header.number);
  }
  auto rules = RulesOfBlock(block.bytes());
  if (!rules) return rules;
  if (const auto legal = ledger::CheckChannelName((*rules)->config->channel_id()); !legal) {
    return base::Wrap(legal.error(), "invalid channel ID");
  }
  const auto& groups = (*rules)->tree.channel_group().groups();
  if (groups.contains("Consortiums")) {
    return Fail(ErrorCode::kInvalid, "invalid config: contains consortiums: system channel not supported");
  }
  if (!groups.contains(kApplicationGroup)) {
    return Fail(ErrorCode::kInvalid, "invalid config: must contain application config");
  }
  return rules;
}

Result<void> CheckMayOrder(const ChannelRules& rules, const SigningIdentity& orderer, base::ByteView tls_certificate) {
  GRAPEVINE_TRY(CheckSingleConsenter(rules));
  if (!tls_certificate.empty()) {
    const auto own = msp::Certificate::FromPem(tls_certificate);
    if (!own) return base::Wrap(own.error(), "this orderer's TLS certificate");
    const msp::CertificatePtr listed = *msp::Certificate::FromPem(rules.consenters.front());
    if (!((*own)->public_key() == listed->public_key())) {
      return Fail(ErrorCode::kInvalid,
                  "the channel's consenter ({}) has another TLS key than this orderer, which is one node for "
                  "development and follows no other; name this orderer's TLS certificate as the consenter's",
                  listed->subject_text());
    }
  }
  return CheckMaySignBlocks(rules, orderer);
}

}  // namespace grapevine::ordering
