// The commands and flags of `peer`, read from the words of a command line by the rules of Go's cobra and pflag.
// Pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/executor.h"
#include "base/result.h"

namespace grapevine::tools {

class PeerSession;

enum class FlagKind { kString, kStrings, kBool, kInt, kUint, kDuration };

struct PeerFlag {
  std::string_view name;
  char letter = 0;  // 0: the flag has no short form
  FlagKind kind = FlagKind::kString;
  std::string_view help{};       // empty: the help hides the flag
  std::string_view otherwise{};  // the default
  std::string_view missing{};    // the error if the value is empty or zero; empty: the flag is optional

  PeerFlag Required(std::string_view error) const { return {name, letter, kind, help, otherwise, error}; }
};

struct PeerCommand {
  std::string_view name;
  std::string_view summary{};                                 // empty: the help hides the command
  std::string_view arguments{};                               // as the help shows them
  std::vector<PeerFlag> flags{};                              // the commands below have them, too
  base::Result<void> (*run)(PeerSession& session) = nullptr;  // null: it only groups other commands
  bool has_user = true;                                       // it needs core.yaml and the user's MSP
  bool is_unparsed = false;  // the words behind its name become its arguments as they are
  std::vector<PeerCommand> commands{};
};

// Getters take the long name of a flag, and return its default if it was not given. Flags that the command lacks are
// empty, false or zero.
class ParsedCommand {
 public:
  // `root` must outlive the result. Flags may stand before the names of commands. kInvalid has pflag's words.
  static base::Result<ParsedCommand> Parse(const PeerCommand& root, std::vector<std::string> words);

  const PeerCommand& command() const { return *command_; }
  // Returns the names from the root on: "peer channel list".
  const std::string& path() const { return path_; }
  const std::vector<PeerFlag>& flags() const { return flags_; }
  const std::vector<std::string>& arguments() const { return arguments_; }

  std::string String(std::string_view name) const;
  std::vector<std::string> Strings(std::string_view name) const;
  bool Bool(std::string_view name) const;
  std::int64_t Int(std::string_view name) const;
  base::Duration Duration(std::string_view name) const;
  // Fails with the error of the first required flag that has no value.
  base::Result<void> CheckRequired() const;

 private:
  using Words = std::vector<std::string>;

  void Enter(const PeerCommand& command);
  void FindCommand(Words& words);
  const PeerFlag* Find(std::string_view name) const;
  const PeerFlag* Find(char letter) const;
  // Both read the word at `next`, and move `next` on if the following word is the value.
  base::Result<void> ReadLong(const Words& words, std::size_t& next);
  base::Result<void> ReadShort(const Words& words, std::size_t& next);
  base::Result<void> Set(const PeerFlag& flag, std::string_view value);

  const PeerCommand* command_ = nullptr;
  std::string path_;
  std::vector<PeerFlag> flags_;
  std::map<std::string_view, Words> values_;
  Words arguments_;
};

}  // namespace grapevine::tools
