// A server to which a test connects chaincodes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/transport.h"
#include "chaincode/given_stream.h"

namespace grapevine::chaincode::testing {

class GivenServer final : public base::Server {
 public:
  base::Handle ServeStream(std::string method, std::function<void(std::unique_ptr<base::Stream>)> handler) override {
    method_ = std::move(method);
    handler_ = std::move(handler);
    return base::Handle([this] { handler_ = nullptr; });
  }
  base::Handle ServeUnary(std::string, std::function<void(std::unique_ptr<base::UnaryCall>)>) override { return {}; }
  const base::Endpoint& address() const override { return address_; }

  void Connect(GivenChaincode& chaincode) const { handler_(chaincode.MakeStream()); }
  const std::string& method() const { return method_; }

 private:
  std::string method_;
  std::function<void(std::unique_ptr<base::Stream>)> handler_;
  const base::Endpoint address_ = "peer:7052";
};

}  // namespace grapevine::chaincode::testing
