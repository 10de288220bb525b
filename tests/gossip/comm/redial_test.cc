// The dial that follows a reset (docs/protocol/connections.md#after-a-reset), at the responder of the stream.
#include "harness.h"

namespace grapevine::comm {
namespace {

class RedialTest : public CommTest {
 protected:
  // Resets the member's stream, and lets the node find it at `endpoint`.
  void ResetWithEndpoint(const base::Endpoint& endpoint) {
    node_.handles.push_back(node_.comm->RedialAfterResets([endpoint](const wire::PkiId&) { return endpoint; }));
    const auto stream = member_.Open(node_.host);
    world.network().ResetConnections(node_.host, member_.host);
    RunFor(500ms);
  }

  Node& node_ = AddNode("node");
  Node& stranger_ = AddNode("stranger", kOrg2);
  PlayedPeer& member_ = AddPlayed("member");
};

TEST_F(RedialTest, AnotherServerAtTheEndpointLeavesTheMemberItsTimeToReturn) {
  ResetWithEndpoint(stranger_.host.endpoint());
  ASSERT_EQ(node_.Handshakes("initiator", "unexpected_peer"), 1U);
  const auto stream = member_.Open(node_.host);
  RunFor(10s);
  EXPECT_TRUE(node_.presumed_dead.empty());
}

TEST_F(RedialTest, AMemberThatDoesNotReturnIsDeadIfAnotherServerHasItsEndpoint) {
  ResetWithEndpoint(stranger_.host.endpoint());
  RunFor(2400ms);
  EXPECT_TRUE(node_.presumed_dead.empty());
  RunFor(200ms);
  EXPECT_EQ(node_.presumed_dead, std::vector{member_.pki_id()});
}

TEST_F(RedialTest, AMemberThatRefusesIsSuspectAtOnceAndDeadAfterTheDialTimeout) {
  member_.host.SetListening(false);
  ResetWithEndpoint(member_.host.endpoint());
  EXPECT_TRUE(node_.StateOf(member_.pki_id()).is_suspect);
  EXPECT_TRUE(node_.StateOf(member_.pki_id()).is_reset);
  RunFor(2500ms);
  EXPECT_TRUE(node_.presumed_dead.empty());
  RunFor(200ms);
  EXPECT_EQ(node_.presumed_dead, std::vector{member_.pki_id()});
}

TEST_F(RedialTest, AFirewallThatDropsTheDialIsNoSignOfDeath) {
  world.network().SetPath(node_.host, stranger_.host, false);
  ResetWithEndpoint(stranger_.host.endpoint());
  RunFor(1min);
  EXPECT_EQ(node_.Count("dials", {{"result", "failed"}}), 1U);
  EXPECT_TRUE(node_.presumed_dead.empty());
  EXPECT_TRUE(node_.comm->Peers().empty());
}

TEST_F(RedialTest, APeerThatIsNoMemberIsNotDialled) {
  ResetWithEndpoint("");
  EXPECT_TRUE(node_.comm->Peers().empty());
  EXPECT_TRUE(node_.presumed_dead.empty());
}

}  // namespace
}  // namespace grapevine::comm
