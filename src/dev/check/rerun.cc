#include "dev/check/rerun.h"

#include <utility>

#include "dev/dev_nodes.h"

namespace grapevine::app::check {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Message;

namespace {

// A process closes its connection just before its exit status and its last lines are known.
constexpr base::Duration kExitTimeout = std::chrono::seconds(5);
constexpr std::size_t kMaxErrorLine = 300;

}  // namespace

Rerun::Rerun(const DevWorld& world, base::Processes& processes, const Task& task, Done done)
    : environment_{.executor = world.waiter.loop(),
                   .workers = world.workers,
                   .random = random_,
                   .metrics = metrics_,
                   .log = {}},
      part_(task.part),
      replay_(task.part),
      done_(std::move(done)) {
  auto server = rpc::GrpcServer::Listen(world.waiter.loop(), {});
  if (!server) {
    Finish(std::unexpected(server.error()));
    return;
  }
  server_ = std::move(*server);
  serving_ = server_->ServeStream("/protos.ChaincodeSupport/Register",
                                  [this](std::unique_ptr<base::Stream> stream) { Accept(std::move(stream)); });
  base::Program program{.path = world.layout.builder() + "/bin/check",
                        .arguments = {task.chaincode.source, task.chaincode.output, task.chaincode.package_id,
                                      server_->address(), task.msp_id},
                        .variables = InheritedVariables()};
  for (std::string& argument : ClockArguments(task.clock, task.time)) program.arguments.push_back(std::move(argument));
  process_ = processes.Start(
      std::move(program), [this](std::string_view line) { Hear(line); },
      [this](const Result<void>& ended) { Exited(ended ? "exit status 0" : ended.error().message); });
  timer_ = environment_.executor.After(kRerunStartTimeout,
                                       [this] { Finish(Fail(ErrorCode::kTimeout, "a new process did not connect")); });
}

void Rerun::Accept(std::unique_ptr<base::Stream> stream) {
  if (stream_ != nullptr) return;
  const auto over = [this](const std::string& reason) {
    if (!is_finished_) timer_ = environment_.executor.After(kExitTimeout, [this, reason] { Exited(reason); });
  };
  stream_ = std::make_unique<chaincode::ChaincodeStream>(
      environment_, std::move(stream), chaincode::StreamConfig(),
      chaincode::ChaincodeStream::Observer{
          .registers = [](const std::string&) { return Result<void>(); }, .ready = [this] { Invoke(); }, .over = over});
}

void Rerun::Invoke() {
  if (is_finished_) return;
  timer_.Reset();
  is_invoked_ = true;
  error_line_.clear();
  invocation_ = stream_->Invoke(
      part_.invocation, kRerunTimeout,
      [this](const Message& request, chaincode::Responder respond) {
        if (auto answer = replay_.Answer(request)) respond(std::move(*answer));
        if (replay_.has_diverged()) Finish({});
        return base::Handle();
      },
      [this](const Result<Message>& end) {
        if (is_finished_ || (!end && end.error().code == ErrorCode::kUnavailable)) return;  // Exited follows
        if (end) replay_.End(*end);
        Finish(end ? Result<void>() : base::Wrap(end.error(), "in a new process"));
      });
}

void Rerun::Hear(std::string_view line) {
  if (line.starts_with(kSameDateMark)) {
    same_date_reason_ = line.substr(kSameDateMark.size());
  } else if (line.starts_with("panic") || line.contains("Error") || line.contains("Exception")) {
    error_line_ = line.substr(0, kMaxErrorLine);
  }
}

void Rerun::Exited(const std::string& how) {
  if (is_finished_) return;
  const std::string words = error_line_.empty() ? how : how + ": " + error_line_;
  if (!is_invoked_) return Finish(Fail(ErrorCode::kUnavailable, "a new process did not start: {}", words));
  // The system kills a process when memory runs out, which says nothing about the chaincode.
  if (how == "signal 9") return Finish(Fail(ErrorCode::kUnavailable, "the new process was killed"));
  Message end;
  end.set_type(Message::ERROR);
  end.set_payload("the process has ended: " + words);
  replay_.End(end);
  Finish({});
}

void Rerun::Finish(Result<void> outcome) {
  if (std::exchange(is_finished_, true)) return;
  timer_ = environment_.executor.After({}, [this, outcome = std::move(outcome)] {
    auto done = std::move(done_);
    done(outcome ? Result<Replay>(std::move(replay_)) : std::unexpected(outcome.error()));
  });
}

}  // namespace grapevine::app::check
