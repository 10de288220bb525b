// Writes the page of a made-up run with a script in it, which runs before the page's own:
//   page_sample SCRIPT PAGE
// Eight peers get a block every half a second for half a minute; one of them dies, and comes back.
#include <cstdio>
#include <fstream>
#include <iterator>
#include <string>

#include "base/base64.h"
#include "crypto/hash.h"
#include "webui/page.h"

namespace grapevine {
namespace {

using namespace std::chrono_literals;  // NOLINT

constexpr char kChannel[] = "mychannel";
constexpr webui::PeerIndex kPeers = 8;
constexpr webui::PeerIndex kDies = 3;

void SpreadBlock(webui::Record& record, base::Duration time, std::uint64_t block, webui::PeerIndex orderer) {
  for (webui::PeerIndex peer = 0; peer < kPeers; ++peer) {
    if (peer == kDies && time >= 15s && time < 20s) continue;
    const bool leads = peer % 4 == 0;
    const base::Duration arrival = time + 5ms * static_cast<std::int64_t>(peer);
    record.AddArrival(arrival, {.peer = peer,
                                .channel = kChannel,
                                .block = block,
                                .from = leads ? orderer : peer - 1,
                                .way = leads ? webui::Way::kOrderer : webui::Way::kPush});
    record.SetProgress(arrival, peer, kChannel, {.height = block + 1, .validated = block + 1, .leader = leads});
    record.SetTraffic(arrival, "data_msg",
                      {.messages = block * kPeers + peer, .bytes = (block * kPeers + peer) * 5000});
  }
}

webui::Record MakeRecord() {
  webui::Record record({.title = "a peer that dies", .seed = 7, .version = "test"});
  for (webui::PeerIndex peer = 0; peer < kPeers; ++peer) {
    record.AddPeer({.name = "peer" + std::to_string(peer), .organization = peer < 4 ? "Org1MSP" : "Org2MSP"});
    record.SetState(0s, peer, webui::PeerState::kAlive);
    if (peer > 0) record.SetStream(0s, peer - 1, peer, true);
  }
  const webui::PeerIndex orderer =
      record.AddPeer({.name = "orderer0", .organization = "OrdererMSP", .kind = webui::PeerKind::kOrderer});
  record.SetState(0s, orderer, webui::PeerState::kAlive);
  for (std::uint64_t block = 1; block <= 58; ++block) {
    const base::Duration time = 500ms * static_cast<std::int64_t>(block);
    if (time == 15s) {
      record.SetState(time, kDies, webui::PeerState::kDead);
      record.AddEvent(time, {.text = "crash: peer3, for: 5s", .peer = kDies, .is_fault = true, .lasts = 5s});
    }
    if (time == 20s) record.SetState(time, kDies, webui::PeerState::kAlive);
    SpreadBlock(record, time, block, orderer);
  }
  record.SetExpectations({{.text = "everybody has every block at the end", .met = true, .found = "59"}});
  record.SetVerdict({"PASSED, with a warning.", "Change <b>a key</b>."}, {"Not modelled: vm.*."});
  record.Advance(30s);
  return record;
}

std::string AddScript(std::string page, const std::string& script) {
  const std::string hash = " 'sha256-" + base::EncodePaddedBase64(crypto::Sha256(script).view()) + "'";
  const std::string policy = "script-src";
  page.insert(page.find(policy) + policy.size(), hash);
  return page.insert(page.find("<title>"), "<script>" + script + "</script>");
}

}  // namespace
}  // namespace grapevine

int main(int count, char** arguments) {
  if (count != 3) {
    std::fputs("page_sample SCRIPT PAGE\n", stderr);
    return 2;
  }
  std::ifstream file(arguments[1]);
  const std::string script((std::istreambuf_iterator<char>(file)), {});
  std::ofstream(arguments[2]) << grapevine::AddScript(grapevine::webui::PageWith(grapevine::MakeRecord()), script);
  return 0;
}
