// Runs curl as a real client of a server on the test's event loop.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <string>

#include "os/event_loop.h"

namespace grapevine::test {

// Returns what curl prints, then a space and the status code, which is 000 without an answer.
inline std::string RunCurl(runtime::EventLoop& loop, const std::string& arguments) {
  const std::string command = "curl --silent --noproxy '*' --max-time 50 --write-out ' %{http_code}' " + arguments;
  std::FILE* pipe = popen(command.c_str(), "r");  // NOLINT: no input of others
  std::string output;
  bool ended = false;
  auto watch = loop.Watch(fileno(pipe), [&](base::IoReady) {
    char buffer[4096];
    const auto size = read(fileno(pipe), buffer, sizeof(buffer));
    if (size > 0) output.append(buffer, static_cast<std::size_t>(size));
    if (size <= 0) {
      ended = true;
      loop.Post([] {});
    }
  });
  watch->SetInterest(true, false);
  EXPECT_TRUE(loop.RunUntil([&] { return ended; }, std::chrono::minutes(1)));
  watch.reset();
  pclose(pipe);
  return output;
}

}  // namespace grapevine::test
