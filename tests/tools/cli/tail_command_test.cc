// `grapevine channel tail`, asked of a real peer that validates a recorded chain.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <streambuf>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "cli/validating_peer.h"
#include "client/decoding/transaction_lines.h"
#include "crypto/hash.h"

namespace grapevine::tools {
namespace {

using nlohmann::json;
using ::testing::AllOf;
using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

using Place = std::pair<std::uint64_t, std::uint64_t>;  // block, transaction

std::vector<json> LinesOf(const std::string& text) {
  std::vector<json> lines;
  std::istringstream stream(text);
  for (std::string line; std::getline(stream, line);) lines.push_back(json::parse(line, nullptr, false));
  return lines;
}

std::vector<Place> PlacesOf(const std::string& text) {
  std::vector<Place> places;
  for (const json& line : LinesOf(text)) places.emplace_back(line.at("block"), line.at("transaction"));
  return places;
}

// What a reader of a pipe has taken; after `limit` lines nobody reads any more.
class Pipe final : public std::streambuf {
 public:
  Pipe(base::Executor& executor, std::size_t limit) : executor_(executor), limit_(limit) {}
  std::size_t lines() const { return lines_; }
  const std::string& text() const { return text_; }  // once the writer has ended

 protected:
  std::streamsize xsputn(const char* data, std::streamsize size) override {
    if (lines_ >= limit_) {
      errno = EPIPE;
      return 0;
    }
    text_.append(data, static_cast<std::size_t>(size));
    lines_ += static_cast<std::size_t>(std::count(data, data + size, '\n'));
    executor_.Post([] {});  // for those who wait for lines
    return size;
  }

 private:
  base::Executor& executor_;
  const std::size_t limit_;
  std::string text_;
  std::atomic<std::size_t> lines_ = 0;
};

class TailCommandTest : public ValidatingPeer {
 protected:
  static std::vector<std::string> Tail(const std::vector<std::string>& more) {
    std::vector<std::string> arguments = {"channel", "tail", "-c", "mychannel"};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return arguments;
  }
  // What there is, as lines.
  std::string Print(std::vector<std::string> more = {}) {
    more.emplace_back("--no-wait");
    const Outcome outcome = Run(Tail(more));
    EXPECT_EQ(outcome.status, 0) << outcome.err;
    EXPECT_THAT(outcome.err, IsEmpty());
    return outcome.out;
  }
  std::string ErrorOf(std::vector<std::string> more) {
    more.emplace_back("--no-wait");
    const Outcome outcome = Run(Tail(more));
    EXPECT_EQ(outcome.status, 1);
    EXPECT_THAT(outcome.out, IsEmpty());
    return outcome.err;
  }
  std::vector<Place> PlacesFrom(const Place& first, std::size_t height) const {
    std::vector<Place> places;
    for (std::size_t block = 0; block < height; ++block) {
      for (std::size_t i = 0; i < index_["blocks"][block]["transactions"].size(); ++i) {
        if (Place(block, i) >= first) places.emplace_back(block, i);
      }
    }
    return places;
  }
  std::string Path(const std::string& name) const { return (world_.folder / name).string(); }

  // Follows the channel into `pipe`, in a thread of its own.
  void Begin(Pipe& pipe, const std::vector<std::string>& more) {
    status_.reset();
    std::vector<std::string> arguments = Tail(more);
    arguments.insert(arguments.end(), {"--socket", Socket()});
    tail_ = world_.workers.Run(
        base::WorkKind::kResolve,
        [arguments, &pipe, this] {
          std::ostream out(&pipe);
          return RunCommandLine({.version = "", .commit = ""}, arguments, out, errors_);
        },
        [this](int status) { status_ = status; });
  }
  bool Ends() {
    return world_.loop.RunUntil([&] { return status_.has_value(); }, test::kDeadline);
  }

  base::Handle tail_;
  std::ostringstream errors_;
  std::optional<int> status_;
};

// Chaincode, key -> SHA-256 of the value, and the place of the last write.
using State = std::map<std::pair<std::string, std::string>, std::pair<std::string, Place>>;

std::string ValueOf(const json& write) {
  if (write.contains("value")) return write["value"];
  std::string value;
  const std::string text = write["valueBase64"];
  static const std::string kAlphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::uint32_t bits = 0;
  int count = 0;
  for (const char character : text.substr(0, text.find('='))) {
    bits = bits << 6 | static_cast<std::uint32_t>(kAlphabet.find(character));
    count += 6;
    if (count < 8) continue;
    count -= 8;
    value += static_cast<char>(bits >> count & 0xff);
  }
  return value;
}

State StateOf(const std::vector<json>& lines) {
  State state;
  for (const json& line : lines) {
    for (const json& write : line["writes"]) {
      const std::pair<std::string, std::string> key = {write["chaincode"], write["key"]};
      state.erase(key);
      if (write["deleted"]) continue;
      state[key] = {crypto::Sha256(ValueOf(write)).ToHex(), Place(line["block"], line["transaction"])};
    }
  }
  return state;
}

// Whoever applies the lines in order comes to the state that Fabric's peers had.
TEST_F(TailCommandTest, PrintsWhatMakesTheWorldState) {
  for (const char* chain : {"state", "random"}) {
    Read(chain);
    Start(chain);
    ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
    Offer(1, height_);
    const std::string text = Print();
    EXPECT_EQ(PlacesOf(text), PlacesFrom({0, 0}, height_));
    const std::vector<json> lines = LinesOf(text);
    for (const json& line : lines) {
      const json& recorded = Recorded(line["block"], line["transaction"]);
      EXPECT_EQ(line["code"], recorded["code"]);
      EXPECT_EQ(line["codeName"], recorded["code_name"]);
      EXPECT_EQ(line["valid"], recorded["code"] == 0);
      if (line["type"] == "CONFIG") continue;  // their ids are not recorded
      EXPECT_EQ(line["id"], recorded["tx_id"]);
    }
    const State state = StateOf(lines);
    std::size_t keys = 0;
    for (const auto& [chaincode, entries] : index_["public_state"].items()) {
      if (chaincode.empty()) continue;  // the configuration
      for (const json& entry : entries) {
        if (!entry.contains("key")) continue;
        ++keys;
        const auto found = state.find({chaincode, entry["key"]});
        ASSERT_NE(found, state.end()) << entry;
        EXPECT_EQ(json(found->second.first), entry["value_sha256"]) << entry;
      }
    }
    EXPECT_GT(keys, 10U);
    EXPECT_LE(keys, state.size());
  }
}

TEST_F(TailCommandTest, DescribesTransactions) {
  Follow("state");
  const std::vector<json> lines = LinesOf(Print());
  EXPECT_EQ(lines[0]["type"], "CONFIG");
  const auto write = [&](const std::string& list, const std::string& name, const json& value) {
    for (const json& line : lines) {
      for (const json& entry : line[list]) {
        if (entry.value(name, json()) == value) return entry;
      }
    }
    return json();
  };
  EXPECT_EQ(write("writes", "key", "\\0type\\0b\\0")["chaincode"], "s");
  EXPECT_TRUE(write("writes", "key", "bin").contains("valueBase64"));
  EXPECT_FALSE(write("writes", "deleted", true).contains("value"));
  EXPECT_EQ(write("privateWrites", "collection", "c")["keyHash"].get<std::string>().size(), 64U);
  const auto invalid = std::ranges::find(lines, json(false), [](const json& line) { return line["valid"]; });
  ASSERT_NE(invalid, lines.end());
  EXPECT_TRUE((*invalid)["writes"].empty());
  EXPECT_EQ((*invalid)["creator"]["mspId"], "Org1MSP");
  EXPECT_EQ((*invalid)["type"], "ENDORSER_TRANSACTION");
}

// Databases refuse zero characters: nobody must be able to stop the reader with a transaction.
TEST_F(TailCommandTest, KeepsHostileTextHarmless) {
  Follow("malformed");
  const std::string text = Print();
  EXPECT_EQ(PlacesOf(text), PlacesFrom({0, 0}, height_));
  EXPECT_TRUE(std::ranges::all_of(text, [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); }));
  for (const json& line : LinesOf(text)) {
    EXPECT_TRUE(line.is_object());
    const json entries = line.flatten();
    for (const auto& [path, value] : entries.items()) {
      if (!value.is_string()) continue;
      EXPECT_EQ(value.get<std::string>().find('\0'), std::string::npos) << path;
    }
  }
}

TEST_F(TailCommandTest, BeginsWhereItIsTold) {
  Follow("state");
  EXPECT_EQ(PlacesOf(Print({"--from", "5:3"})), PlacesFrom({5, 3}, height_));
  EXPECT_EQ(PlacesOf(Print({"--from", "5:99"})), PlacesFrom({6, 0}, height_));
  EXPECT_EQ(PlacesOf(Print({"--from", ""})), PlacesFrom({0, 0}, height_));
  EXPECT_EQ(PlacesOf(Print({"--from", "newest"})), PlacesFrom({height_ - 1, 0}, height_));
  EXPECT_THAT(Print({"--from", std::to_string(height_)}), IsEmpty());
  // Also those that only read its data.
  const std::vector<Place> places = PlacesOf(Print({"--chaincode", "S2"}));
  EXPECT_LT(places.size(), 100U);
  std::size_t writers = 0;
  for (const json& line : LinesOf(Print())) {
    if (!line.dump().contains("\"chaincode\":\"S2\"")) continue;
    ++writers;
    EXPECT_THAT(places, Contains(Place(line["block"], line["transaction"])));
  }
  EXPECT_GT(writers, 1U);
  EXPECT_THAT(Print({"--chaincode", "none"}), IsEmpty());
}

TEST_F(TailCommandTest, AnswersInPartsOfAnySize) {
  Follow("state");
  const committer::ValidatedBlocks blocks = peer_->FindChannel("mychannel")->committer()->blocks();
  for (const FeedBounds& bounds : {FeedBounds{.answer_bytes = 1, .read_bytes = 1UL << 20},
                                   FeedBounds{.answer_bytes = 10'000, .read_bytes = 1UL << 20},
                                   FeedBounds{.answer_bytes = 1UL << 20, .read_bytes = 1}}) {
    std::string text;
    FeedQuestion question{.channel = "mychannel", .chaincode = "", .from = {}};
    while (question.from.block < height_) {
      const auto lines = ReadTransactionLines(blocks, question, bounds);
      ASSERT_TRUE(lines) << lines.error().message;
      ASSERT_GT(lines->next, question.from);
      text += lines->text;
      question.from = lines->next;
    }
    EXPECT_EQ(PlacesOf(text), PlacesFrom({0, 0}, height_));
  }
}

TEST_F(TailCommandTest, RemembersWhatWasPrinted) {
  Read("state");
  Start("peer");
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, 10);
  const std::vector<std::string> resume = {"--resume", Path("position")};
  EXPECT_EQ(PlacesOf(Print(resume)), PlacesFrom({0, 0}, 10));
  EXPECT_EQ(ContentOf(Path("position")), "{\"channel\":\"mychannel\",\"from\":\"10:0\"}\n");
  EXPECT_THAT(Print(resume), IsEmpty());
  Offer(10, height_);
  // Nobody reads: nothing counts as printed.
  Pipe closed(world_.manual_time, 0);
  Begin(closed, resume);
  ASSERT_TRUE(Ends());
  EXPECT_EQ(status_, 0) << errors_.str();
  EXPECT_EQ(PlacesOf(Print(resume)), PlacesFrom({10, 0}, height_));
}

TEST_F(TailCommandTest, WaitsForBlocksAndForTheNode) {
  Read("state");
  Start("peer");
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, 10);
  Pipe pipe(world_.manual_time, SIZE_MAX);
  Begin(pipe, {});
  const auto has_all_of = [&](std::size_t height) {
    const std::size_t wanted = PlacesFrom({0, 0}, height).size();
    return world_.loop.RunUntil([&] { return pipe.lines() == wanted || status_; }, test::kDeadline) && !status_;
  };
  ASSERT_TRUE(has_all_of(10)) << errors_.str();
  Offer(10, 20);
  ASSERT_TRUE(has_all_of(20)) << errors_.str();
  Start("peer");
  ASSERT_TRUE(world_.loop.RunUntil([&] { return peer_->FindChannel("mychannel") != nullptr; }, test::kDeadline));
  Offer(20, height_);
  ASSERT_TRUE(has_all_of(height_)) << errors_.str();
  ASSERT_EQ(kill(getpid(), SIGTERM), 0);
  ASSERT_TRUE(Ends());
  EXPECT_EQ(status_, 0);
  EXPECT_EQ(PlacesOf(pipe.text()), PlacesFrom({0, 0}, height_));
  EXPECT_THAT(errors_.str(), AllOf(HasSubstr("Waiting for the peer: "), Not(HasSubstr("Error"))));
}

TEST_F(TailCommandTest, SaysWhatIsWrong) {
  Follow("state");
  EXPECT_EQ(Run({"channel", "tail", "-c", "other"}).err,
            "Error: the peer is not in channel 'other'; it is in mychannel\n");
  EXPECT_THAT(ErrorOf({"--from", "4711"}), HasSubstr("block 4711 is not there: the peer has 46 blocks of channel"));
  for (const char* from : {"x", "5:", ":5", "5:x", "-1", "5:3:1", "99999999999999999999"}) {
    EXPECT_THAT(ErrorOf({"--from=" + std::string(from)}), HasSubstr("is not a position: expected a block"));
  }
  const auto resume = [&](const std::string& content) {
    std::ofstream(Path("position")) << content;
    return ErrorOf({"--resume", Path("position")});
  };
  EXPECT_THAT(resume(""), HasSubstr("does not have a position that this command has written"));
  EXPECT_THAT(resume("{\"channel\":\"mychannel\",\"from\""), HasSubstr("does not have a position"));
  EXPECT_THAT(resume("{\"channel\":\"other\",\"from\":\"1:0\"}\n"),
              HasSubstr("has the position in another channel, 'other'"));
  EXPECT_THAT(resume("{\"channel\":\"mychannel\",\"from\":\"4711:0\"}\n"), HasSubstr("block 4711 is not there"));
  EXPECT_EQ(ContentOf(Path("position")), "{\"channel\":\"mychannel\",\"from\":\"4711:0\"}\n");
  EXPECT_THAT(ErrorOf({"--resume", Path("nowhere/position")}), HasSubstr("nowhere/position"));
}

TEST_F(TailCommandTest, WithoutWaitingItStillPrintsEveryStoredBlock) {
  Read("state");
  Start("peer");
  ASSERT_TRUE(world_.Join(*peer_, ContentOf(chain_ / "genesis.block")));
  Offer(1, 2);
  committer::Committer& committer = *peer_->FindChannel("mychannel")->committer();
  committer.HoldAt(2);
  world_.Offer(*peer_, 2, ContentOf(chain_ / "blocks" / "2.block"));
  ASSERT_TRUE(world_.Reaches(*peer_, 3));
  Pipe pipe(world_.manual_time, SIZE_MAX);
  Begin(pipe, {"--no-wait"});
  ASSERT_TRUE(
      world_.loop.RunUntil([&] { return status_ || pipe.lines() == PlacesFrom({0, 0}, 2).size(); }, test::kDeadline));
  committer.HoldAt(UINT64_MAX);
  ASSERT_TRUE(Ends());
  EXPECT_EQ(PlacesOf(pipe.text()), PlacesFrom({0, 0}, 3));
}

TEST(CommandOutput, OutputThatCannotBeWrittenFailsTheCommand) {
  std::ofstream full("/dev/full");
  std::ostringstream errors;
  EXPECT_EQ(RunCommandLine({.version = "1", .commit = ""}, {"version"}, full, errors), 1);
  EXPECT_THAT(errors.str(), HasSubstr("the output is incomplete"));
}

}  // namespace
}  // namespace grapevine::tools
