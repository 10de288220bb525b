#include "client/run_tool.h"

#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "base/ascii.h"
#include "base/handle.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools {
namespace {

std::vector<char*> NullEndedPointers(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::string CapturedOutput(int file) {
  std::string text(static_cast<std::size_t>(std::max<off_t>(lseek(file, 0, SEEK_END), 0)), '\0');
  return pread(file, text.data(), text.size(), 0) < 0 ? std::string() : text;
}

// Returns false if the process had to be killed.
bool AwaitTool(pid_t process, int& status) {
  pollfd exit{.fd = static_cast<int>(syscall(SYS_pidfd_open, process, 0)), .events = POLLIN, .revents = 0};
  const bool is_late =
      exit.fd >= 0 && poll(&exit, 1, static_cast<int>(std::chrono::milliseconds(kToolTimeout).count())) == 0;
  if (exit.fd >= 0) close(exit.fd);
  if (is_late) kill(process, SIGKILL);
  waitpid(process, &status, 0);
  return !is_late;
}

}  // namespace

base::Result<std::string> RunTool(const std::string& program, const ToolCall& call) {
  std::vector<std::string> words = call.arguments;
  words.insert(words.begin(), program);
  runtime::ProcessEnvironment environment = call.variables;
  environment.merge(runtime::ReadProcessEnvironment());
  std::vector<std::string> assignments;
  for (const auto& [name, value] : environment) {
    if (!value.empty() || !call.variables.contains(name)) assignments.push_back(name + "=" + value);
  }

  const int output = memfd_create("output", MFD_CLOEXEC);
  const int errors = memfd_create("errors", MFD_CLOEXEC);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  const base::Handle closing([&] {
    posix_spawn_file_actions_destroy(&actions);
    for (const int file : {output, errors}) {
      if (file >= 0) close(file);
    }
  });
  if (output < 0 || errors < 0)
    return base::Fail(base::ErrorCode::kIo, "cannot run {}: {}", program, std::strerror(errno));
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, errors, STDERR_FILENO);
  posix_spawn_file_actions_addchdir_np(&actions, call.folder.c_str());
  pid_t process = 0;
  const int failure = posix_spawnp(&process, program.c_str(), &actions, nullptr, NullEndedPointers(words).data(),
                                   NullEndedPointers(assignments).data());
  if (failure != 0) return base::Fail(base::ErrorCode::kNotFound, "cannot run {}: {}", program, std::strerror(failure));
  int status = 0;
  if (!AwaitTool(process, status)) {
    return base::Fail(base::ErrorCode::kTimeout, "'{} {}' has not ended within {} minutes", program, words[1],
                      kToolTimeout.count());
  }
  if (status == 0) return CapturedOutput(output);
  return base::Fail(base::ErrorCode::kInvalid, "'{} {}' failed with: {}", program, words[1],
                    base::Trim(CapturedOutput(errors)));
}

base::Result<std::string> RunGo(const ToolCall& call) {
  auto output = RunTool("go", call);
  if (output) return output;
  base::Error& error = output.error();
  if (error.code == base::ErrorCode::kNotFound) error.message += "; packaging --lang golang needs Go on the PATH";
  if (error.code == base::ErrorCode::kTimeout) error.message += "; run `go mod vendor` first";
  return output;
}

}  // namespace grapevine::tools
