// Chaincodes that connect to the peer, because it or their developer has started them:
// /protos.ChaincodeSupport/Register.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/environment.h"
#include "base/transport.h"
#include "chaincode/held_stream.h"

namespace grapevine::chaincode {

// One executor.
class Registrations {
 public:
  // Gets a stream on which the chaincode registers itself.
  using Registered = std::move_only_function<void(std::unique_ptr<HeldStream>)>;

  // Decides by the two addresses of its connection whether a program may register. The error says why it may not.
  using Admit = std::function<base::Result<void>(const base::Endpoint& client, const base::Endpoint& server)>;

  // Serves the method from now on. `server` must outlive it. Without `admit`, every connection is heard.
  Registrations(const base::Environment& environment, base::Server& server, Admit admit = {});

  // Takes the next chaincode that says that it is this package, and that shows this certificate (DER) if there is one.
  // Others are refused, and hear why. Destroying the handle ends the expectation; one for each package at a time.
  base::Handle Expect(const std::string& package_id, base::Bytes certificate, Registered registered);
  // Gets all that nobody expects, which are not refused any more. For development: nothing tells who they are.
  using Unexpected = std::function<void(const std::string& package_id, std::unique_ptr<HeldStream>)>;
  void TakeOthers(Unexpected others) { others_ = std::move(others); }

 private:
  struct Expected {
    std::uint64_t number = 0;
    base::Bytes certificate;
    Registered registered;
  };
  // Has not said yet who it is.
  struct Caller {
    std::unique_ptr<HeldStream> stream;
    base::Handle patience;
  };

  void Accept(std::unique_ptr<base::Stream> stream);
  void Refuse(base::Stream& stream, const base::Error& reason) const;
  void Hear(std::uint64_t number, const base::Result<base::Bytes>& message);
  // The package's id, if it may register.
  base::Result<std::string> Check(const base::Bytes& message, const base::PeerInfo& peer) const;

  base::Environment environment_;
  const base::Endpoint address_;
  const Admit admit_;
  std::map<std::string, Expected> expected_;  // by package id
  Unexpected others_;                         // null: they are refused
  std::map<std::uint64_t, Caller> callers_;
  std::uint64_t next_number_ = 0;
  base::Handle method_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
