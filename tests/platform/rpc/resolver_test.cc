#include "rpc/resolver.h"

#include <gtest/gtest.h>

#include <vector>

#include "os/event_loop.h"

namespace grapevine::rpc {
namespace {

// Jobs run when the test says so.
class HeldWorkers final : public base::Workers {
 public:
  base::Handle Submit(base::WorkKind /*kind*/, base::Task job, base::Task done) override {
    jobs_.push_back({std::move(job), std::move(done)});
    return {};
  }
  std::size_t held() const { return jobs_.size(); }
  void RunAll() {
    for (auto& [job, done] : std::exchange(jobs_, {})) {
      job();
      done();
    }
  }

 private:
  std::vector<std::pair<base::Task, base::Task>> jobs_;
};

class ResolverTest : public ::testing::Test {
 protected:
  base::Handle LookUp(const std::string& host, const std::string& port = "7051") {
    return resolver_.LookUp({host, port}, [this](const Resolver::Addresses& found) {
      answers_.push_back(found ? found->front().ToString() : "none");
    });
  }

  runtime::EventLoop loop_;
  HeldWorkers workers_;
  Resolver resolver_{loop_, workers_};
  std::vector<std::string> answers_;
};

TEST_F(ResolverTest, AsksOnceForAllWhoWantTheSameNameAndRemembersForAMoment) {
  base::Handle withdrawn = LookUp("127.0.0.1");
  withdrawn.Reset();
  const base::Handle again = LookUp("127.0.0.1");
  const base::Handle other = LookUp("127.0.0.2");
  EXPECT_EQ(workers_.held(), 2U);
  workers_.RunAll();
  EXPECT_EQ(answers_, (std::vector<std::string>{"127.0.0.1:7051", "127.0.0.2:7051"}));
  const base::Handle later = LookUp("127.0.0.1");
  EXPECT_EQ(answers_.size(), 2U) << "never within the call";
  EXPECT_TRUE(loop_.RunUntil([&] { return answers_.size() == 3; }, std::chrono::seconds(60)));
  EXPECT_EQ(workers_.held(), 0U);
}

TEST_F(ResolverTest, AsksAnewAfterAFailure) {
  const base::Handle first = LookUp("127.0.0.1", "no port");
  workers_.RunAll();
  EXPECT_EQ(answers_, std::vector<std::string>{"none"});
  const base::Handle second = LookUp("127.0.0.1", "no port");
  EXPECT_EQ(workers_.held(), 1U);
}

// A resolver that heeds the machine's addresses gives none where ::1 is the only one of IPv6.
TEST(ResolveTest, GivesTheLoopbackAddressOfIpv6) {
  const auto found = Resolve({.host = "::1", .port = "7051"});
  ASSERT_TRUE(found) << found.error().message;
  EXPECT_EQ(found->front().ToString(), "[::1]:7051");
}

}  // namespace
}  // namespace grapevine::rpc
