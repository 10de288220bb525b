#include "cli/reconfig/signing.h"

#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "cli/confirmation.h"
#include "client/decoding/config_changes.h"
#include "client/user_files.h"
#include "os/read_file.h"
#include "reconfig/config_parts.h"
#include "reconfig/rehearsal.h"
#include "reconfig/user_rehearsal.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr int kStatusOthersNeeded = 2;
constexpr int kMaxDefaultFiles = 100;
constexpr mode_t kProposalFileMode = 0644;

// One run of the command, from the update on.
class Signing {
 public:
  Signing(const SigningOptions& options, ChannelAccess& access, Proposal proposal, CommandContext& context)
      : options_(options),
        access_(access),
        proposal_(std::move(proposal)),
        context_(context),
        file_(options.file.empty() ? ChooseDefaultFile() : options.file) {}

  Result<void> Run() {
    if (HasUpdate(current().tree.channel_group(), proposal_.update.content)) {
      SayNotes();
      return Finish("unchanged", proposal_.lacks_target
                                     ? fmt::format("Nothing was removed from channel {}.", access_.channel())
                                     : fmt::format("Channel {} has this already.", access_.channel()));
    }
    if (!proposal_.is_from_file) TakeEarlierSignatures();
    if (auto examined = Examine(); !examined) return Refuse(examined.error());
    Show();
    if (!harm_.lasting.empty() && !options_.is_forced) {
      return Refuse(
          Fail(ErrorCode::kInvalid,
               "nothing was signed, because no later update could undo this harm (only --force overrides that):\n  {}",
               PrintableLines(fmt::format("{}", fmt::join(harm_.lasting, "\n  "))))
              .error());
    }
    if (options_.is_dry_run) return Finish("dry-run", "Nothing was done, because this is a dry run.");
    const bool submits = rehearsal_.missing.empty() && rehearsal_.is_writer;
    if (auto free = submits || proposal_.is_from_file ? Result<void>() : CheckFileIsFree(); !free)
      return Refuse(free.error());
    std::vector<std::string> questions;
    for (const std::string& text : harm_.passing) questions.push_back(Printable(text));
    if (proposal_.is_from_file && (rehearsal_.signs || submits))
      questions.emplace_back(rehearsal_.signs ? "this user signs the update" : "the update is submitted");
    if (auto confirmed = Confirm(questions, options_.is_confirmed, context_.err); !confirmed)
      return Refuse(confirmed.error());
    if (rehearsal_.signs) {
      GRAPEVINE_TRY(AddSignature(proposal_.update.envelope, access_.user()));
      rehearsal_.signed_by.push_back(rehearsal_.user_name);
    }
    if (proposal_.is_from_file ? rehearsal_.signs : !submits) {
      GRAPEVINE_TRY(WriteFile());
    }
    if (!submits) {
      context_.status = kStatusOthersNeeded;
      return rehearsal_.missing.empty() ? Finish("needs-writer", DescribeWriters())
                                        : Finish("needs-signatures", DescribeNextSteps());
    }
    GRAPEVINE_TRY(access_.Submit(proposal_.update, current(), *rehearsal_.next));
    return Finish("changed", fmt::format("Channel {} has the change.", access_.channel()));
  }

 private:
  const ordering::ChannelRules& current() const { return *proposal_.current; }

  void Say(const std::string& line) const {
    (options_.json ? context_.err : context_.out) << PrintableLines(line) << '\n' << std::flush;
  }
  void SayRow(const char* name, const std::string& text) const {
    Say(fmt::format("  {:<11} {}", name, Printable(text)));
  }
  void SayNotes() const {
    for (const std::string& note : proposal_.notes) SayRow("note", note);
  }

  static Result<SignedUpdate> ReadEarlierFile(const std::string& file) {
    const auto bytes = runtime::ReadFile(file, "an earlier update", runtime::kConfigurationMessage);
    return bytes ? ParseUpdateFile(*bytes) : std::unexpected(bytes.error());
  }
  bool IsProposed(const SignedUpdate& earlier) const {
    return earlier.envelope.config_update() == proposal_.update.envelope.config_update();
  }
  bool IsObsolete(const SignedUpdate& earlier) const {
    return earlier.content.channel_id() == access_.channel() && !Rehearse(current(), earlier, access_.now());
  }

  // Prefers the file that has this update, and then the first name whose file is absent or no longer fits.
  std::string ChooseDefaultFile() const {
    std::string free;
    std::string name;
    for (int number = 1; number <= kMaxDefaultFiles; ++number) {
      name = fmt::format("{}-update{}.pb", access_.channel(), number == 1 ? "" : fmt::format("-{}", number));
      const auto earlier = ReadEarlierFile(name);
      if (earlier && IsProposed(*earlier)) return name;
      std::error_code ignored;
      if (free.empty() && (earlier ? IsObsolete(*earlier) : !std::filesystem::exists(name, ignored))) free = name;
    }
    return free.empty() ? name : free;
  }

  // A proposer who repeats the command must not wipe out the signatures that the file has collected.
  void TakeEarlierSignatures() {
    if (const auto earlier = ReadEarlierFile(file_); earlier && IsProposed(*earlier)) proposal_.update = *earlier;
  }

  Result<void> CheckFileIsFree() const {
    const auto earlier = ReadEarlierFile(file_);
    if (!earlier || IsProposed(*earlier) || IsObsolete(*earlier)) return {};
    return Fail(ErrorCode::kInvalid,
                "'{}' has another update that can still be submitted; remove it, or name another file with --out",
                file_);
  }

  Result<void> Examine() {
    GRAPEVINE_ASSIGN(rehearsal_, RehearseAsUser(access_, current(), proposal_.update, proposal_.is_from_file));
    if (rehearsal_.void_signatures > 0) {
      proposal_.notes.push_back(
          fmt::format("{} of the signatures are repeated, wrong or not a member's", rehearsal_.void_signatures));
    }
    if (!rehearsal_.missing.empty() && rehearsal_.further.sufficient.empty())
      return Fail(ErrorCode::kInvalid, "no signers can authorise this update, because nobody satisfies {}",
                  fmt::join(rehearsal_.missing, " and "));
    harm_ = FindHarmInNetwork(access_, current(), proposal_.update, rehearsal_);
    changes_ = DescribeConfigChanges(current().tree.channel_group(), rehearsal_.next->tree.channel_group());
    return {};
  }

  void Show() const {
    Say(fmt::format("Update of channel {} at configuration {}, as {}", access_.channel(), current().tree.sequence(),
                    Printable(rehearsal_.user_name)));
    for (const json& change : changes_) {
      Say("  " + change["path"].get<std::string>());
      for (const json& text : change["removed"]) Say("    - " + text.get<std::string>());
      for (const json& text : change["added"]) Say("    + " + text.get<std::string>());
    }
    if (changes_.empty()) Say("  It changes only versions.");
    SayNotes();
    if (proposal_.is_from_file || !rehearsal_.signed_by.empty())
      SayRow("signed by",
             rehearsal_.signed_by.empty() ? "nobody yet" : fmt::format("{}", fmt::join(rehearsal_.signed_by, ", ")));
    if (!rehearsal_.missing.empty())
      SayRow("still needs", fmt::format("{}, for {}", fmt::join(rehearsal_.further.sufficient, ", "),
                                        fmt::join(rehearsal_.missing, ", ")));
    for (const std::string& text : harm_.passing) SayRow("to confirm", text);
    for (const std::string& text : harm_.lasting) SayRow("lasting", text);
  }

  Result<void> WriteFile() const {
    const auto envelope = WrapUpdate(proposal_.update, access_.user());
    return envelope ? WriteUserFile(file_, *envelope, kProposalFileMode) : std::unexpected(envelope.error());
  }

  std::string CommandOf(const std::string& msp_id) const {
    std::string command = "grapevine channel sign " + QuotedForShell(file_);
    const std::string& folder = options_.access.client.folder;
    if (access_.is_development()) {
      const std::string place = folder.empty() ? "" : " --folder " + QuotedForShell(folder);
      if (access_.HasKeysOf(msp_id)) return command + " --org " + QuotedForShell(msp_id) + place;
      command += " --msp-id " + QuotedForShell(msp_id) + " --msp YOUR_MSP_FOLDER" + place;
    }
    if (current().config->application_organizations().contains(msp_id)) return command;
    std::string endpoint = "HOST:PORT";
    for (const auto& entry : current().config->orderer_organizations()) {
      if (entry.second.msp_id == msp_id && !entry.second.addresses.empty()) endpoint = entry.second.addresses.front();
    }
    return fmt::format("{} --orderer {} --orderer-tls-root YOUR_TLS_CA.pem", command, QuotedForShell(endpoint));
  }

  std::string DescribeNextSteps() const {
    std::string text =
        fmt::format("The update is in {}, and needs further signatures. These administrators would suffice:", file_);
    for (const std::string& msp_id : rehearsal_.further.sufficient)
      text += fmt::format("\n  {}:  {}", msp_id, CommandOf(msp_id));
    if (!rehearsal_.further.alternatives.empty())
      text += fmt::format("\nOthers that count: {}", fmt::join(rehearsal_.further.alternatives, ", "));
    return text;
  }

  std::string DescribeWriters() const {
    std::string text = fmt::format(
        "The update is in {}, and has its signatures. {} does not satisfy {}, but these can submit it:", file_,
        Printable(rehearsal_.user_name), WritersPath(current()));
    for (const auto& [msp_id, roles] : PossibleSigners(current()).ListEntitled(WritersPath(current()))) {
      const bool needs_user = access_.HasKeysOf(msp_id) && !roles.contains(kAdministrators);
      text += fmt::format("\n  {} of {}:  {}{}", fmt::join(roles, ", "), msp_id, CommandOf(msp_id),
                          needs_user ? " --user NAME" : "");
    }
    return text;
  }

  Result<void> Refuse(const base::Error& error) const {
    (void)Finish("refused", error.message);
    return std::unexpected(error);
  }

  // The caller of the command prints the text of a refusal.
  Result<void> Finish(const std::string& outcome, const std::string& text) const {
    if (outcome != "refused") Say(text);
    if (!options_.json) return {};
    json report = {{"channel", access_.channel()},
                   {"outcome", outcome},
                   {"changes", changes_},
                   {"notes", proposal_.notes},
                   {"signers", rehearsal_.signed_by},
                   {"missing", rehearsal_.further.sufficient},
                   {"alternatives", rehearsal_.further.alternatives},
                   {"lastingHarm", harm_.lasting},
                   {"passingHarm", harm_.passing},
                   {"commands", json::object()}};
    if (outcome == "refused") report["error"] = text;
    if (outcome.starts_with("needs-")) report["file"] = file_;
    if (outcome == "needs-writer") report["writers"] = PossibleSigners(current()).ListEntitled(WritersPath(current()));
    for (const std::string& msp_id : rehearsal_.further.sufficient) report["commands"][msp_id] = CommandOf(msp_id);
    fmt::print(context_.out, "{}\n", PrintableJson(report));
    return {};
  }

  const SigningOptions& options_;
  ChannelAccess& access_;
  Proposal proposal_;
  CommandContext& context_;
  const std::string file_;
  // Examine sets the rest.
  UserRehearsal rehearsal_;
  std::vector<json> changes_;
  Harm harm_;
};

}  // namespace

void AddSigningOptions(CLI::App& command, SigningOptions& options) {
  command.add_flag("-y,--yes", options.is_confirmed, "Confirm without a question");
  command.add_flag("--force", options.is_forced, "Go on although the update would do lasting harm");
  command.add_flag("--dry-run", options.is_dry_run, "Only show the update, its harm and its missing signers");
  command.add_flag("--json", options.json, "Print JSON");
  AddAccessOptions(command, options.access);
}

Result<void> SignAndSubmit(const SigningOptions& options, ChannelAccess& access, Proposal proposal,
                           CommandContext& context) {
  return Signing(options, access, std::move(proposal), context).Run();
}

}  // namespace grapevine::tools::reconfig
