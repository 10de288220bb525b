#include "rpc/io_threads.h"

#include <algorithm>
#include <utility>

#include "rpc/http_connection.h"
#include "rpc/threaded_connection.h"

namespace grapevine::rpc {

IoThreads::IoThreads(const std::vector<std::shared_ptr<base::Crossing>>& crossings) {
  threads_.reserve(crossings.size());
  for (const auto& crossing : crossings) {
    threads_.push_back(std::make_shared<Thread>(crossing, std::make_shared<SharedBuffers>(crossing->io_loop())));
  }
}

std::shared_ptr<const IoThreads::Thread> IoThreads::Choose() const {
  return *std::ranges::min_element(threads_, {}, [](const auto& thread) { return thread.use_count(); });
}

std::shared_ptr<GrpcConnection> MakeConnection(base::IoLoop& loop, const IoThreads* threads,
                                               const ConnectionSettings& settings, Socket socket,
                                               std::unique_ptr<TlsConnection> tls,
                                               std::shared_ptr<SharedBuffers> buffers,
                                               std::shared_ptr<RpcMetrics> metrics) {
  if (threads == nullptr) {
    return std::make_shared<HttpConnection>(loop, settings, std::move(socket), std::move(tls), std::move(buffers),
                                            std::move(metrics));
  }
  return std::make_shared<ThreadedConnection>(loop, threads->Choose(), settings, std::move(socket), std::move(tls),
                                              std::move(buffers), std::move(metrics));
}

}  // namespace grapevine::rpc
