#include "scenario/bank.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "wire/field_writer.h"
#include "wire/flat_message.h"

namespace grapevine::scenario {

std::string EncodeOperation(const Operation& operation) {
  return wire::FieldWriter()
      .Integer(1, static_cast<std::uint64_t>(operation.function))
      .Bytes(2, operation.first)
      .Bytes(3, operation.second)
      .Integer(4, operation.amount)
      .Integer(5, operation.size)
      .Integer(6, static_cast<std::uint64_t>(operation.pause.count()))
      .Take();
}

Operation DecodeOperation(base::ByteView argument) {
  const wire::FlatMessage fields = wire::ReadFlat(argument).value_or(wire::FlatMessage());
  return {.function = static_cast<Operation::Function>(fields.integers[1]),
          .first = std::string(fields.bytes[2]),
          .second = std::string(fields.bytes[3]),
          .amount = fields.integers[4],
          .size = fields.integers[5],
          .pause = base::Duration(fields.integers[6])};
}

std::vector<std::string> KeysRead(const Operation& operation) {
  if (operation.is_range()) return {operation.first, operation.first};
  if (operation.function <= Operation::Function::kTransfer) return {operation.first, operation.second};
  return {operation.first};
}

std::vector<BankWrite> WritesAfter(const Operation& operation, const std::vector<std::string>& values) {
  using enum Operation::Function;
  std::vector<BankWrite> writes;
  if (operation.function == kTransfer) {
    const auto amount = static_cast<std::int64_t>(operation.amount);
    const auto balance = [&](std::size_t i) { return base::ParseNumber<std::int64_t>(values[i]).value_or(0); };
    writes.push_back({operation.first, std::to_string(balance(0) - amount)});
    writes.push_back({operation.second, std::to_string(balance(1) + amount)});
  } else if (operation.function == kOpen) {
    writes.push_back({operation.first, std::string(operation.size, 'x')});
    if (!operation.second.empty()) {
      writes.push_back({operation.second, operation.first + std::string(operation.amount, ' ')});
    }
  } else if (operation.function == kPurge) {
    writes.push_back({operation.first, ""});
  } else if (operation.function == kProtect) {
    writes.push_back({operation.first, operation.second, true});
  }
  return writes;
}

std::string AnswerAfter(const std::vector<std::string>& values) { return values[0] + " and " + values[1]; }

std::string RowText(std::string_view key, std::string_view value) { return fmt::format("{}={};", key, value); }

}  // namespace grapevine::scenario
