// Programs that a test plays, in simulated time.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/processes.h"

namespace grapevine::runtime {

class PlayedProcesses final : public base::Processes {
 public:
  explicit PlayedProcesses(base::Executor& executor) : executor_(executor) {}

  base::Handle Start(base::Program program, Said said, Ended ended) override {
    const std::string name = std::filesystem::path(program.path).filename();
    started.push_back(program.path);
    programs[name] = program;
    say[name] = std::move(said);
    auto process = std::make_shared<Process>(std::move(ended), base::Handle());
    ++running[name];
    if (const auto played = plays.find(name); played != plays.end()) {
      process->end = executor_.After(duration, [play = played->second, program = std::move(program),
                                                process = process.get()] { process->ended(play(program)); });
    }
    return base::Handle([this, name, process = std::move(process)]() mutable {
      --running[name];
      process.reset();
    });
  }

  // What programs do after a while, by name; others go on until they are ended.
  std::map<std::string, std::function<base::Result<void>(const base::Program&)>> plays;
  base::Duration duration = std::chrono::seconds(10);

  std::vector<std::string> started;               // paths, in order
  std::map<std::string, base::Program> programs;  // the last of each name
  std::map<std::string, int> running;
  std::map<std::string, Said> say;  // writes a line as the last program of each name

 private:
  struct Process {
    Ended ended;
    base::Handle end;
  };
  base::Executor& executor_;
};

}  // namespace grapevine::runtime
