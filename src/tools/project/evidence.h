// Where a fact about a project was found, and how much that place counts. Plain values.
#pragma once

#include <string>

namespace grapevine::tools::project {

// An earlier rank counts more.
enum class Rank {
  kApplication,  // the application's source or settings
  kDocumented,   // a command that a document gives, or that such a command leads to
  kScript,       // a script that no other one calls, and what it leads to
  kUnreached,    // a helper script that nothing was seen to call, with its defaults
  kUncalled,     // a shell function that nothing was seen to call
  kDistant,      // a copy of Fabric's samples, or a part of another network
};

struct Place {
  std::string file{};
  int line = 0;
  Rank rank = Rank::kApplication;
  std::string entry{};  // the document or script whose call leads here
  int entry_line = 0;

  // Documented commands and scripts complete each other, so they are one tier.
  Rank tier() const { return rank == Rank::kDocumented ? Rank::kScript : rank; }
  // A document below the top folder often describes a side experiment, or has come with a sample.
  bool is_in_side_document() const { return rank == Rank::kDocumented && entry.contains('/'); }
  std::string Text() const {
    const std::string own = file + ":" + std::to_string(line);
    return entry.empty() || entry == file ? own : own + " (from " + entry + ":" + std::to_string(entry_line) + ")";
  }
};

struct Candidate {
  Place place;
  std::string value;
};

}  // namespace grapevine::tools::project
