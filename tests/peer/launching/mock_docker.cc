#include "launching/mock_docker.h"

#include <archive.h>
#include <archive_entry.h>
#include <fmt/format.h>

#include <utility>

namespace grapevine::runtime {

namespace {

std::string Between(const std::string& text, const std::string& before, const std::string& after) {
  const std::size_t begin = text.find(before) + before.size();
  return text.substr(begin, text.find(after, begin) - begin);
}

// Each byte has a frame of its own, so that no line arrives whole.
std::string OutputFrames(const std::string& text) {
  std::string frames;
  for (const char c : text) frames += std::string("\1\0\0\0\0\0\0\1", 8) + c;
  return frames;
}

}  // namespace

std::map<std::string, std::string> FilesOfTar(const std::string& archive) {
  std::map<std::string, std::string> files;
  ::archive* const reader = archive_read_new();
  archive_read_support_filter_gzip(reader);
  archive_read_support_format_tar(reader);
  archive_read_open_memory(reader, archive.data(), archive.size());
  for (archive_entry* entry = nullptr; archive_read_next_header(reader, &entry) == ARCHIVE_OK;) {
    std::string& content = files[archive_entry_pathname(entry)];
    content.resize(static_cast<std::size_t>(archive_entry_size(entry)));
    archive_read_data(reader, content.data(), content.size());
  }
  archive_read_free(reader);
  return files;
}

class MockDocker::Connection final : public rpc::LinkEvents {
 public:
  Connection(MockDocker& docker, rpc::Socket socket, std::unique_ptr<rpc::TlsConnection> tls)
      : link(docker.loop_, std::move(socket), std::move(tls), docker.buffers_, docker.metrics_), docker_(docker) {}

  // Serves a request whose client has gone, too, as Docker does.
  void Answer() {
    if (!request_) return;
    const auto [status, body] = docker_.Serve(*request_);
    if (status == 0) return;
    const bool is_attached = request_->line.contains("/attach");  // that answer ends with the connection
    request_.reset();
    std::string text = fmt::format("HTTP/1.1 {} Status\r\n", status);
    if (is_attached || status == 204) {
      text += "\r\n" + body;
    } else {
      text += "Transfer-Encoding: chunked\r\n\r\n";
      text += (body.empty() ? "" : fmt::format("{:x}\r\n{}\r\n", body.size(), body)) + "0\r\n\r\n";
    }
    static_cast<void>(link.Write(text));
    if (is_attached) link.Close();
  }

  rpc::Link link;

 private:
  void OnSecured() override {}
  void OnDrained() override {}
  void OnBroken(const base::Error& /*error*/) override {}
  void OnReceived(base::ByteView bytes) override {
    received_ += bytes;
    const std::size_t end = received_.find("\r\n\r\n");
    if (end == std::string::npos) return;
    if (received_.size() < end + 4 + std::stoul(Between(received_, "Content-Length: ", "\r"))) return;
    request_ = {.line = received_.substr(0, received_.find(" HTTP/1.1")), .body = received_.substr(end + 4)};
    docker_.requests_.push_back(*request_);
    Answer();
  }

  MockDocker& docker_;
  std::string received_;
  std::optional<Request> request_;
};

MockDocker::MockDocker(base::IoLoop& loop) : loop_(loop) {}
MockDocker::~MockDocker() = default;

std::string MockDocker::ListenAt(const std::string& path) {
  listener_ = rpc::ListenUnix(path).value();
  watch_ = loop_.Watch(listener_.socket.descriptor(), [this](base::IoReady /*ready*/) { Accept(); });
  watch_->SetInterest(true, false);
  return "unix://" + path;
}

std::string MockDocker::ListenWithTls(rpc::TlsServerConfig tls) {
  GoAway();
  tls_ = std::move(tls);
  listener_.socket = rpc::Listen("127.0.0.1:0").value();
  watch_ = loop_.Watch(listener_.socket.descriptor(), [this](base::IoReady /*ready*/) { Accept(); });
  watch_->SetInterest(true, false);
  return "tcp://" + rpc::LocalAddress(listener_.socket).ToString();
}

void MockDocker::GoAway() {
  watch_.reset();
  listener_ = {};
  connections_.clear();
}

void MockDocker::Accept() {
  rpc::Socket socket(accept4(listener_.socket.descriptor(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!socket.is_open()) return;
  auto tls = tls_ ? rpc::TlsConnection::Accept(context_, *tls_, loop_.WallNow()).value() : nullptr;
  if (tls != nullptr) tls->UseHttp1();
  const auto connection = std::make_shared<Connection>(*this, std::move(socket), std::move(tls));
  connection->link.Start(connection);
  connections_.push_back(connection);
}

void MockDocker::Resume() {
  for (const auto& connection : connections_) connection->Answer();
}

std::vector<MockDocker::Request> MockDocker::Requests(const std::string& beginning) const {
  std::vector<Request> found;
  for (const Request& request : requests_) {
    if (request.line.starts_with(beginning)) found.push_back(request);
  }
  return found;
}

MockDocker::Answer MockDocker::Serve(const Request& request) {
  const std::string& line = request.line;
  for (const auto& [beginning, answer] : faults) {
    if (line.starts_with(beginning)) return answer;
  }
  if (line == "GET /_ping") return {.body = "OK"};
  if (line.starts_with("GET /images/")) {
    std::string name = Between(line, "/images/", "/json");
    if (name.contains("%3A")) name.replace(name.find("%3A"), 3, ":");
    return images.contains(name) ? Answer{200, "{}"} : Answer{404, R"({"message": "No such image"})"};
  }
  if (line.starts_with("DELETE /images/")) return {.status = images.erase(Between(line, "/images/", "?")) ? 200 : 404};
  if (line.starts_with("POST /images/create")) return {.body = "{\"status\": \"Downloaded newer image\"}\r\n"};
  if (line.starts_with("POST /build")) {
    images.insert(Between(line, "?t=", "&"));
    return {.body = "{\"stream\": \"Successfully built\"}\r\n"};
  }
  if (line.starts_with("GET /containers/json")) {
    nlohmann::json listed = nlohmann::json::array();
    for (const auto& [name, container] : containers) {
      if (container.settings.contains("Labels")) listed.push_back({{"Names", {"/" + name}}});
    }
    return {.body = listed.dump()};
  }
  if (line.starts_with("POST /containers/create")) {
    const Container created{.settings = nlohmann::json::parse(request.body)};
    return {.status = containers.emplace(Between(line, "name=", "&"), created).second ? 201 : 409, .body = "{}"};
  }
  const std::string path = Between(line, "/containers/", "?") + "/";
  return ServeContainer(request, path.substr(0, path.find('/')), Between(path, "/", "/"));
}

MockDocker::Answer MockDocker::ServeContainer(const Request& request, const std::string& name,
                                              const std::string& action) {
  if (!containers.contains(name)) return {404, R"({"message": "No such container"})"};
  Container& container = containers.at(name);
  if (action == "logs" || action == "attach") return {.body = OutputFrames(output)};
  if (action == "archive" && request.line.starts_with("GET")) return {.body = compiled};
  if (action == "wait") {
    if (!container.exit_status) return {.status = 0};
    return {.body = nlohmann::json({{"StatusCode", *container.exit_status}}).dump()};
  }
  if (action == "archive") container.files = FilesOfTar(request.body);
  if (action == "start") container.is_started = true;
  if (action == "start" && container.settings.contains("Labels")) container.exit_status = build_status;
  if (request.line.starts_with("DELETE")) containers.erase(name);
  return {.status = 204};
}

}  // namespace grapevine::runtime
