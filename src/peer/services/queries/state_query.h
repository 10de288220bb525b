// The queries that the world state answers, for a program that answers them itself: those of `_lifecycle`, `lscc` and
// `_state`.
#pragma once

#include <concepts>
#include <cstddef>
#include <string>
#include <vector>

#include "base/result.h"
#include "services/judged_state.h"
#include "validation/system_chaincodes.h"

namespace grapevine::services {

using validation::kStateChaincode;

struct StateQuestion {
  const StateView& state;
  const std::vector<std::string>& arguments;  // behind the function
  // Only the queries of `_lifecycle` read these three.
  std::vector<std::string> organizations{};  // MSP ids of the channel's application group
  std::string own_organization{};
  std::string channel{};  // for messages
};

// An initialiser without designators lists the policy either behind the resource or behind the answer.
struct StateQuery {
  // Returns the payload of the response; kNotFound if the subject of the query does not exist. It runs on a worker.
  using Answer = base::Result<std::string> (*)(const StateQuestion& question);

  // Takes one value of an initialiser without designators.
  struct Position {
    constexpr Position() = default;
    template <std::integral Number>
    constexpr Position(Number value) : is_number(true), number(static_cast<std::size_t>(value)) {}
    template <std::convertible_to<const char*> Text>
    constexpr Position(Text value) : text(value) {}
    template <std::convertible_to<Answer> Function>
      requires(!std::convertible_to<Function, const char*>)
    constexpr Position(Function value) : function(value) {}

    bool is_number = false;
    std::size_t number = 0;
    const char* text = "Readers";
    Answer function = nullptr;
  };

  const char* chaincode;
  const char* function;
  const char* resource;  // in the channel's ACLs; null: only administrators of the peer's organisation may ask
  Position fourth{}, fifth{}, sixth{}, seventh{};  // Only the defaults below read these.
  // This policy of the application group applies if the ACLs do not name the resource.
  const char* policy = fourth.is_number ? seventh.text : fourth.text;
  std::size_t min_arguments = fourth.is_number ? fourth.number : fifth.number;
  std::size_t max_arguments = fourth.is_number ? fifth.number : sixth.number;
  Answer answer = fourth.is_number ? sixth.function : seventh.function;
};

// Returns null if there is no such query.
const StateQuery* FindStateQuery(const std::string& chaincode, const std::string& function);

}  // namespace grapevine::services
