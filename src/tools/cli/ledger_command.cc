#include "cli/ledger_command.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <chrono>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "cli/block_folders.h"
#include "cli/ledger_audit.h"
#include "cli/output_end.h"
#include "cli/subcommands.h"
#include "client/printable.h"
#include "committer/stored_configs.h"
#include "datafolder/snapshot_ledger.h"
#include "datafolder/takeover/shared_folder.h"
#include "ledger/chain_verifier.h"
#include "ledger/sealed_files.h"
#include "os/folder_owner.h"
#include "os/posix_files.h"
#include "os/read_file.h"

namespace grapevine::tools {
namespace {

struct CheckedChain : ledger::ChainReport {
  bool verified = false;  // hashes and signatures were checked, too
};

bool IsWrong(const CheckedChain& report) { return !report.problems.empty(); }
bool IsWrong(const AuditReport& report) { return !report.difference.empty(); }

nlohmann::json ToJson(const std::string& folder, const CheckedChain& report) {
  nlohmann::json json = {{"folder", folder},
                         {"channel", report.channel},
                         {"files", report.files},
                         {"bytes", report.bytes},
                         {"first_block", report.first_block},
                         {"height", report.height},
                         {"current_hash", base::ToHex(report.current_hash)},
                         {"transactions", report.transactions},
                         {"incomplete_bytes", report.incomplete_bytes},
                         {"unvalidated", report.unvalidated},
                         {"problems", nlohmann::json::array()}};
  if (report.verified) {
    json["config_blocks"] = report.config_blocks;
    json["verified_signatures"] = report.verified_signatures;
  }
  for (const auto& problem : report.problems) {
    json["problems"].push_back({{"file", problem.file}, {"offset", problem.offset}, {"message", problem.message}});
  }
  return json;
}

void Print(std::ostream& out, const std::string& folder, const CheckedChain& report) {
  out << fmt::format("channel {} in {}\n", report.channel.empty() ? "(unknown)" : report.channel, folder)
      << fmt::format("  height {}, {} blocks from {}, {} transactions, {} bytes in {} files\n", report.height,
                     report.blocks, report.first_block, report.transactions, report.bytes, report.files)
      << fmt::format("  current hash {}\n", base::ToHex(report.current_hash));
  if (report.unvalidated) {
    out << "  these files do not say which transactions are valid: a peer keeps that with its world state\n";
  }
  if (report.incomplete_bytes != 0) {
    out << fmt::format("  {} bytes of an unfinished record at the end: cut off at the next start of the peer\n",
                       report.incomplete_bytes);
  }
  for (const auto& problem : report.problems) {
    out << fmt::format("  WRONG: {}, offset {}: {}\n", problem.file, problem.offset, problem.message);
  }
  if (report.verified && report.problems.empty()) {
    out << fmt::format("  verified: numbers, hashes, and the orderer signatures of {} blocks under {} configurations\n",
                       report.verified_signatures, report.config_blocks.size());
  }
}

nlohmann::json ToJson(const std::string& folder, const AuditReport& report) {
  auto anonymous = nlohmann::json::array();
  for (const auto& [creator, count] : report.anonymous_transactions) {
    anonymous.push_back(
        {{"msp_id", creator.msp_id}, {"unit", creator.unit}, {"role", creator.role}, {"transactions", count}});
  }
  return {{"folder", folder},
          {"channel", report.channel},
          {"height", report.height},
          {"transactions", report.transactions},
          {"valid_transactions", report.valid_transactions},
          {"commit_hash", base::ToHex(report.commit_hash)},
          {"blocks_with_codes", report.blocks_with_codes},
          {"blocks_with_commit_hash", report.blocks_with_hash},
          {"difference", report.difference},
          {"unfinished_bytes", report.unfinished_bytes},
          {"anonymous_creators", std::move(anonymous)}};
}

void Print(std::ostream& out, const std::string& folder, const AuditReport& report) {
  out << fmt::format("channel {} in {}\n", report.channel.empty() ? "(unknown)" : report.channel, folder)
      << fmt::format("  validated: {} blocks with {} transactions, {} of them valid\n", report.height,
                     report.transactions, report.valid_transactions)
      << fmt::format("  compared: the codes of {} blocks, the commit hashes of {}\n", report.blocks_with_codes,
                     report.blocks_with_hash);
  for (const auto& [creator, count] : report.anonymous_transactions) {
    out << fmt::format("  anonymous: {} transactions by {}, unit {}, role {}\n", count, Printable(creator.msp_id),
                       Printable(creator.unit), creator.role);
  }
  if (!report.commit_hash.empty()) out << fmt::format("  commit hash {}\n", base::ToHex(report.commit_hash));
  if (report.unfinished_bytes != 0) {
    out << fmt::format("  left out: the last {} bytes, of a block that was not completely written\n",
                       report.unfinished_bytes);
  }
  if (report.verdicts_differ) {
    out << "  the verdicts differ, and either may be wrong: see docs/operate/disputes.md#recovering-from-a-difference\n"
        << fmt::format("  by this program's rules: {}\n", report.difference);
  } else if (!report.difference.empty()) {
    out << fmt::format("  WRONG: {}\n", report.difference);
  } else if (report.blocks_with_codes + report.blocks_with_hash == 0) {
    out << "  the blocks are intact, but these files have no codes or commit hashes to compare with\n";
  } else {
    out << "  everything is right\n";
  }
}

struct UnpackedFolder {
  std::uint64_t files = 0;
};

bool IsWrong(const UnpackedFolder& /*report*/) { return false; }

nlohmann::json ToJson(const std::string& folder, const UnpackedFolder& report) {
  return {{"folder", folder}, {"unpacked_files", report.files}};
}

void Print(std::ostream& out, const std::string& folder, const UnpackedFolder& report) {
  out << fmt::format("{}: {} files unpacked; all are in Fabric's format\n", folder, report.files);
}

base::Result<UnpackedFolder> UnpackFolder(base::FileSystem& files, const std::string& folder) {
  const auto lock = files.LockFolder(folder);
  if (!lock) return base::Wrap(lock.error(), "only the files of a stopped peer, or a copy, can be unpacked");
  runtime::ActingUser user;
  if (const auto owner = runtime::FindOtherOwner(folder)) {
    GRAPEVINE_TRY(user.Become(*owner));
  }
  const auto unpacked = ledger::UnpackBlockFiles(files, folder);
  if (unpacked) return UnpackedFolder{*unpacked};
  const bool is_damaged = unpacked.error().code == base::ErrorCode::kCorrupt;
  return base::Fail(unpacked.error().code, "{}; {}, and repeat this command", unpacked.error().message,
                    is_damaged ? "let the running peer's scrub repair the file" : "remove the cause");
}

// Says every few seconds how far a channel is, and how long the rest will take at the same speed.
class Progress {
 public:
  explicit Progress(std::ostream& err) : err_(err) {}

  void operator()(std::uint64_t height, double part) {
    const auto now = Clock::now();
    if (now - told_ < kInterval || part <= 0) return;
    told_ = now;
    const std::chrono::duration<double> left = (now - start_) * (1 / part - 1);
    err_ << fmt::format("{} blocks validated, {:.0f} %, {:.0f} s left\n", height, part * 100, left.count());
  }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kInterval{5};

  std::ostream& err_;
  Clock::time_point start_ = Clock::now();
  Clock::time_point told_ = start_;
};

// Prints what `examine` finds in each channel, and returns the exit status. kCancelled ends it.
template <typename Examine>
int ExamineChannels(const LedgerOptions& options, std::ostream& out, std::ostream& err, Examine examine) {
  runtime::PosixFileSystem files;
  std::vector<std::string> folders = FindBlockFolders(files, options.folder);
  // Each program has its own blocks in a folder that is shared with a Fabric peer.
  std::ranges::move(FindBlockFolders(files, datafolder::OwnPartOf(options.folder)), std::back_inserter(folders));
  if (folders.empty()) {
    err << fmt::format(
        "Error: no block files in '{}': name a channel's folder, a peer's ledgersData or an orderer's folder\n",
        options.folder);
    return 1;
  }
  int status = 0;
  nlohmann::json reports = nlohmann::json::array();
  for (const std::string& folder : folders) {
    const auto report = examine(files, folder);
    if (!report || IsWrong(*report)) status = 1;
    if (!report) {
      err << "Error: " << report.error().message << "\n";
      if (report.error().code == base::ErrorCode::kCancelled) break;
    } else if (options.json) {
      reports.push_back(ToJson(folder, *report));
    } else {
      Print(out, folder, *report);
    }
  }
  // Names of files and channels may be any bytes.
  if (options.json) out << reports.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) << "\n";
  return status;
}

// Checks every record; with `verify` also each hash, orderer signature and configuration update.
int CheckLedger(const LedgerOptions& options, bool verify, std::ostream& out, std::ostream& err) {
  return ExamineChannels(options, out, err, [&](auto& files, const std::string& folder) -> base::Result<CheckedChain> {
    auto report = verify ? committer::VerifyStoredChain(files, folder, datafolder::SnapshotFolderOf(folder))
                         : ledger::VerifyChain(files, folder, {.verify = false, .limits = {}});
    if (!report) return std::unexpected(report.error());
    return CheckedChain{std::move(*report), verify};
  });
}

}  // namespace

int RunLedgerAudit(const LedgerOptions& options, std::ostream& out, std::ostream& err) {
  AuditOptions audit;
  audit.database = options.couchdb ? state::StateDatabase::kCouchDb : state::StateDatabase::kLevelDb;
  if (!options.genesis.empty()) {
    auto genesis = runtime::ReadFile(options.genesis, "the genesis block", runtime::kConfigurationMessage);
    if (!genesis) {
      err << "Error: " << genesis.error().message << "\n";
      return 1;
    }
    audit.genesis = base::Bytes(std::move(*genesis));
  }
  const OutputEnd end(out);  // the world state in the temporary folder must not stay behind
  return ExamineChannels(options, out, err, [&](auto& files, const std::string& folder) {
    audit.progress = [&end, progress = Progress(err)](std::uint64_t height, double part) mutable {
      progress(height, part);
      return !end.Await({});
    };
    return AuditLedger(files, folder, audit);
  });
}

namespace {

void AddUnpack(CLI::App& ledger, CommandContext& context) {
  const auto options = std::make_shared<LedgerOptions>();
  CLI::App* unpack = ledger.add_subcommand("unpack", "Turn compressed block files into Fabric's format, in place");
  unpack->add_option("DIR", options->folder, "A channel's block folder, or the data folder of a stopped peer")
      ->required();
  unpack->add_flag("--json", options->json, "Print JSON, one object per channel");
  unpack->callback(
      [&context, options] { context.status = ExamineChannels(*options, context.out, context.err, UnpackFolder); });
}

void AddAudit(CLI::App& ledger, CommandContext& context) {
  const auto options = std::make_shared<LedgerOptions>();
  CLI::App* audit = ledger.add_subcommand(
      "audit", "Validate every transaction again and compare the result with what the peer stored");
  audit->add_option("DIR", options->folder, "A channel's block folder, or the ledgersData of a stopped peer")
      ->required();
  audit->add_option("--genesis", options->genesis,
                    "The channel's genesis block, to verify that the ledger belongs to it");
  audit->add_flag("--couchdb", options->couchdb,
                  "The channel's peers keep their state in CouchDB, which rejects some keys and values");
  audit->add_flag("--json", options->json, "Print JSON, one object per channel");
  audit->callback([&context, options] { context.status = RunLedgerAudit(*options, context.out, context.err); });
}

}  // namespace

void AddLedgerCommand(CLI::App& app, CommandContext& context) {
  const auto options = std::make_shared<LedgerOptions>();
  CLI::App* ledger = app.add_subcommand("ledger", "Inspect block files of Grapevine, Fabric peers and orderers");
  ledger->require_subcommand(1);
  const auto add = [&](const char* name, const char* description, bool verify) {
    CLI::App* command = ledger->add_subcommand(name, description);
    command->add_option("DIR", options->folder, "A channel's block folder, a peer's ledgersData or an orderer's folder")
        ->required();
    command->add_flag("--json", options->json, "Print JSON, one object per channel");
    command->callback(
        [&context, options, verify] { context.status = CheckLedger(*options, verify, context.out, context.err); });
  };
  add("verify", "Check every record, hash, orderer signature and configuration update", /*verify=*/true);
  add("info", "Show height, sizes and configuration blocks", /*verify=*/false);
  AddAudit(*ledger, context);
  AddUnpack(*ledger, context);
  ledger->footer(
      "Examples:\n"
      "  grapevine ledger info /var/hyperledger/production/ledgersData\n"
      "  grapevine ledger verify ledgers/peer0.org1/ledgersData --json\n"
      "  grapevine ledger audit /var/hyperledger/production/ledgersData --genesis mychannel.block");
}

}  // namespace grapevine::tools
