#include "dev/check/rerun.h"

#include <filesystem>
#include <utility>

#include "base/access_table.h"
#include "dev/dev_files.h"
#include "dev/dev_nodes.h"
#include "os/remove_folder.h"
#include "rpc/socket_owner.h"

namespace grapevine::tools::check {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Message;

namespace {

// A process closes its connection just before its exit status and its last lines are known.
constexpr base::Duration kExitTimeout = std::chrono::seconds(5);
constexpr std::size_t kMaxErrorLine = 300;

}  // namespace

Rerun::Rerun(const DevWorld& world, base::Processes& processes, Task task, TrialDone done)
    : environment_{
          .executor = world.waiter.loop(), .workers = world.workers, .random = random_, .metrics = metrics_, .log = {}},
      task_(std::move(task)),
      done_(std::move(done)) {
  if (auto started = Start(world, processes); !started) Finish(std::move(started));
}

Rerun::~Rerun() {
  process_.Reset();
  (void)runtime::RemoveFolder(task_.empty_folder);  // The next start of the network removes what stays.
}

Result<void> Rerun::Start(const DevWorld& world, base::Processes& processes) {
  std::error_code error;
  std::filesystem::create_directories(task_.empty_folder + "/tmp", error);
  if (error)
    return Fail(ErrorCode::kIo, "cannot make a temporary folder in '{}': {}", world.layout.own(), error.message());
  rpc::ServerOptions options;
  options.listener = base::Listener::kChaincodes;
  GRAPEVINE_ASSIGN(server_, rpc::GrpcServer::Listen(world.waiter.loop(), std::move(options)));
  serving_ = server_->ServeStream(methods::kRegisterChaincode,
                                  [this](std::unique_ptr<base::Stream> stream) { Accept(std::move(stream)); });
  const BuiltChaincode& built = task_.chaincode;
  base::Program program{.path = world.layout.builder() + "/bin/check",
                        .arguments = {built.source, built.output, built.package_id, server_->address(),
                                      task_.trial.conditions.has_other_peer ? kOtherMspId : task_.msp_id,
                                      "GRAPEVINE_CHECK_USES=" + uses_file()},
                        .variables = InheritedVariables()};
  if (task_.trial.conditions.has_only_fabric_variables && !built.is_service) {
    std::erase_if(program.variables, std::not_fn(IsKeptVariable));
  }
  for (std::string& argument : ConditionArguments(task_.trial.conditions, task_.time, task_.empty_folder + "/tmp")) {
    program.arguments.push_back(std::move(argument));
  }
  process_ = processes.Start(
      std::move(program), [this](std::string_view line) { Hear(line); },
      [this](const Result<void>& ended) { Exited(ended ? "exit status 0" : ended.error().message); });
  timer_ = environment_.executor.After(kRerunStartTimeout,
                                       [this] { Finish(Fail(ErrorCode::kTimeout, "a new process did not connect")); });
  return {};
}

void Rerun::Accept(std::unique_ptr<base::Stream> stream) {
  // The chaincode gets transient data, so no other user may register in its place.
  if (stream_ != nullptr || !rpc::IsOwnClient(stream->peer().address, server_->address())) return;
  const auto over = [this](const std::string& reason) {
    if (!is_finished_) timer_ = environment_.executor.After(kExitTimeout, [this, reason] { Exited(reason); });
  };
  const auto registers = [accepted = stream.get()](const std::string&) {
    accepted->SetReceiveLimit(base::Stream::kTransportLimit);
    return Result<void>();
  };
  stream_ = std::make_unique<chaincode::ChaincodeStream>(
      environment_, std::move(stream), chaincode::ChaincodeConfig{.use_write_batch = true, .use_read_batch = true},
      chaincode::StreamConfig(),
      chaincode::ChaincodeStream::Observer{.registers = registers, .ready = [this] { BeginStep(); }, .over = over});
}

void Rerun::BeginStep() {
  if (is_finished_ || !stream_->is_ready()) return;
  if (next_step_ == 0) timer_.Reset();
  if (next_step_ == 0) start_bytes_ = ReadPlainFile(uses_file(), "a list").value_or("").size();
  error_line_.clear();
  const TrialStep& step = task_.trial.steps[next_step_++];
  if (step.other != nullptr && !own_uses_) own_uses_ = ReadPlainFile(uses_file(), "a list").value_or("");
  if (step.executes_part) Invoke(task_.part, own_);
  if (step.other != nullptr) Invoke(*step.other, other_);
}

void Rerun::Invoke(const Part& part, Running& running) {
  ++unfinished_;
  running.invocation.Reset();
  Replay* const replay = &running.replay.emplace(part);
  running.invocation = stream_->Execute(
      part.invocation, kRerunTimeout,
      [this, replay](const chaincode::Request& request, chaincode::Responder respond) {
        if (is_finished_) return base::Handle();
        auto answer = replay->Answer(request.Decode());
        if (replay->has_diverged()) answer.emplace(Fail(ErrorCode::kNotFound, "the peer did not get this request"));
        if (answer) respond(std::move(*answer));
        return base::Handle();
      },
      [this, replay](const Result<Message>& end) {
        if (is_finished_ || (!end && end.error().code == ErrorCode::kUnavailable)) return;  // Exited follows
        if (!end && !replay->has_diverged()) return Finish(base::Wrap(end.error(), "in a new process"));
        if (end) replay->End(*end);
        if (--unfinished_ == 0) EndStep();
      });
}

void Rerun::EndStep() {
  if (own_.replay) {
    if (result_.replays.empty()) timer_ = environment_.executor.After(kRepetitionsTimeout, [this] { Finish({}); });
    result_.replays.push_back(std::move(*own_.replay));
    own_.replay.reset();
  }
  next_step_ == task_.trial.steps.size() ? Finish({}) : BeginStep();
}

void Rerun::Hear(std::string_view line) {
  if (line.starts_with(kSameDateMark)) {
    result_.same_date_reason = line.substr(kSameDateMark.size());
  } else if (line.starts_with(kReplacedEventMark)) {
    const std::string start = fmt::format("{}{} ", kReplacedEventMark, task_.part.invocation.transaction_id);
    if (line.starts_with(start) && result_.replaced_event.empty()) result_.replaced_event = line.substr(start.size());
  } else if (line.starts_with("panic") || line.contains("Error") || line.contains("Exception")) {
    error_line_ = line.substr(0, kMaxErrorLine);
  }
}

void Rerun::Exited(const std::string& how) {
  if (is_finished_) return;
  const std::string words = error_line_.empty() ? how : how + ": " + error_line_;
  if (!own_.replay) {
    return Finish(Fail(ErrorCode::kUnavailable, "a new process{} did not start: {}",
                       task_.chaincode.is_service ? "" : ", which has only Fabric's variables,", words));
  }
  // The system kills a process when memory runs out, which says nothing about the chaincode.
  if (how == "signal 9") return Finish(Fail(ErrorCode::kUnavailable, "the new process was killed"));
  Message end;
  end.set_type(Message::ERROR);
  end.set_payload("the process has ended: " + words);
  own_.replay->End(end);
  // A later crash may be due to the repetition, or to the other transaction.
  if (result_.replays.empty()) result_.replays.push_back(std::move(*own_.replay));
  Finish({});
}

// An error counts only if the part has not been executed at all.
void Rerun::Finish(Result<void> outcome) {
  if (std::exchange(is_finished_, true)) return;
  const std::string uses = own_uses_ ? *own_uses_ : ReadPlainFile(uses_file(), "a list").value_or("");
  result_.uses = FindUses(uses, start_bytes_, task_.chaincode, task_.empty_folder);
  result_.hints = FindHints(uses, task_.chaincode);
  timer_ = environment_.executor.After({}, [this, outcome = std::move(outcome)] {
    auto done = std::move(done_);
    done(outcome || !result_.replays.empty() ? Result<TrialResult>(std::move(result_))
                                             : std::unexpected(outcome.error()));
  });
}

}  // namespace grapevine::tools::check
