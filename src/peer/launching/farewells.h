// Streams of chaincodes that were told to end. They stay open until then: a chaincode that loses its stream first ends
// without what it does at a signal.
#pragma once

#include <map>
#include <memory>

#include "base/environment.h"
#include "base/transport.h"

namespace grapevine::runtime {

// One executor. Destroying it ends the streams.
class Farewells {
 public:
  explicit Farewells(base::Executor& executor);
  ~Farewells();
  Farewells(const Farewells&) = delete;
  Farewells& operator=(const Farewells&) = delete;

  void Await(std::unique_ptr<base::Stream> stream);

 private:
  class Farewell;

  base::Executor& executor_;
  std::map<const Farewell*, std::unique_ptr<Farewell>> farewells_;
};

}  // namespace grapevine::runtime
