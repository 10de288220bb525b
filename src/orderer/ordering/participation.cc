#include "ordering/participation.h"

#include <algorithm>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "ledger/channel_name.h"
#include "ordering/decode.h"
#include "ordering/form.h"

namespace grapevine::ordering {

using base::HttpRequest;
using base::HttpResponse;

namespace {

constexpr std::string_view kBasePath = "/participation/v1/";
constexpr std::string_view kChannelsPath = "/participation/v1/channels";
constexpr std::string_view kBlocksPath = "/blocks/";
constexpr char kChannelMethods[] = "GET, DELETE";

std::string UrlOf(const std::string& channel) { return fmt::format("{}/{}", kChannelsPath, channel); }

HttpResponse JsonResponse(unsigned status, const nlohmann::ordered_json& body) {
  return {.status = status,
          .headers = {{"Content-Type", "application/json"}},
          .body = body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n"};
}

HttpResponse With(HttpResponse response, const char* header, std::string value) {
  response.headers.emplace_back(header, std::move(value));
  return response;
}

HttpResponse Uncached(HttpResponse response) { return With(std::move(response), "Cache-Control", "no-store"); }

HttpResponse ErrorResponse(unsigned status, const std::string& text) { return JsonResponse(status, {{"error", text}}); }

HttpResponse WrongMethod(const HttpRequest& request, const char* allowed) {
  return With(ErrorResponse(405, "invalid request method: " + request.method), "Allow", allowed);
}

HttpResponse ErrorResponse(const ChannelRefusal& refusal) {
  switch (refusal.kind) {
    case ChannelRefusal::Kind::kExists:
      return With(ErrorResponse(405, refusal.message), "Allow", kChannelMethods);
    case ChannelRefusal::Kind::kNotFound:
      return ErrorResponse(404, refusal.message);
    case ChannelRefusal::Kind::kPending:
      return ErrorResponse(409, refusal.message);
    case ChannelRefusal::Kind::kDisk:
      return ErrorResponse(500, refusal.message);
    case ChannelRefusal::Kind::kInvalid:
      break;
  }
  return ErrorResponse(400, refusal.message);
}

std::string_view HeaderOf(const HttpRequest& request, const char* name) {
  const auto found = request.headers.find(name);
  return found == request.headers.end() ? std::string_view() : found->second;
}

bool AcceptsJson(const HttpRequest& request) {
  const std::string_view accepted = HeaderOf(request, "accept");
  return accepted.empty() || accepted.contains("application/json") || accepted.contains("application/*") ||
         accepted.contains("*/*");
}

// Returns the content of the form's only part, which must be called `name`.
std::expected<base::Bytes, HttpResponse> UploadOf(const HttpRequest& request, std::string_view name) {
  const auto refuse = [](const std::string& text) { return std::unexpected(ErrorResponse(400, text)); };
  const std::string_view type = HeaderOf(request, "content-type");
  const auto boundary = FormBoundary(type);
  if (!boundary) return refuse(fmt::format("unsupported Content-Type: [{}]", type));
  const auto parts = ParseForm(request.body, *boundary);
  if (!parts) return refuse("cannot read form from request body: " + parts.error().message);
  if (std::ranges::count(*parts, name, &FormPart::name) == 0) {
    return refuse(fmt::format("form does not contains part key: {}", name));
  }
  if (parts->size() > 1) return refuse("form contains too many parts");
  return base::Bytes::Copy(parts->front().content);
}

std::optional<std::uint64_t> NumberOfBlock(const Chain& chain, std::string_view which) {
  if (which == "newest") return chain.height() - 1;
  if (which == "oldest") return chain.first_block();
  if (which == "config") return chain.last_config();
  return base::ParseNumber<std::uint64_t>(which);
}

}  // namespace

base::Handle Participation::Serve(const HttpRequest& request, Respond respond) {
  const auto wanted = std::make_shared<Respond>(std::move(respond));
  base::Handle work = Route(request, lifetime_.Guard([this, wanted](HttpResponse response) {
    executor_.Post(lifetime_.Guard([wanted, ready = std::move(response)]() mutable {
      if (Respond once = std::exchange(*wanted, nullptr)) once(std::move(ready));
    }));
  }));
  return base::Handle([wanted, work = std::move(work)] { *wanted = nullptr; });
}

base::Handle Participation::Route(const HttpRequest& request, Respond respond) {
  std::string_view path = request.path;
  const bool is_below = path.starts_with(kChannelsPath) && path.substr(kChannelsPath.size()).starts_with('/');
  if (is_below) path.remove_prefix(kChannelsPath.size() + 1);
  const std::string channel(is_below ? path.substr(0, path.find('/')) : std::string_view());
  path.remove_prefix(channel.size());
  const bool is_block = is_below && path.starts_with(kBlocksPath);

  if (request.method != "GET" && request.headers.contains("origin")) {
    // Only browsers send Origin. Without TLS, any page that the developer visits could otherwise change channels.
    respond(ErrorResponse(403, "web pages may not change channels: use osnadmin"));
  } else if (request.path == kBasePath) {
    respond({.status = 302,
             .headers = {{"Content-Type", "text/html; charset=utf-8"}, {"Location", std::string(kChannelsPath)}},
             .body = fmt::format("<a href=\"{}\">Found</a>.\n\n", kChannelsPath)});
  } else if (request.path != kChannelsPath && (channel.empty() || !(path.empty() || is_block))) {
    respond(ErrorResponse(404, fmt::format("unknown path; the channels are at {}", kChannelsPath)));
  } else if (!is_block && !AcceptsJson(request)) {
    respond(ErrorResponse(406, "response Content-Type is application/json only"));
  } else if (!is_below) {
    ServeChannels(request, std::move(respond));
  } else if (const auto legal = ledger::CheckChannelName(channel); !legal) {
    respond(ErrorResponse(400, "invalid channel ID: " + legal.error().message));
  } else if (!is_block) {
    ServeChannel(request, channel, std::move(respond));
  } else if (request.method != "GET") {
    respond(WrongMethod(request, "GET"));
  } else {
    return ServeBlock(channel, path.substr(kBlocksPath.size()), std::move(respond));
  }
  return {};
}

void Participation::ServeChannels(const HttpRequest& request, Respond respond) {
  if (request.method == "GET") return respond(List());
  if (request.method == "POST") return Join(request, std::move(respond));
  if (request.method == "PUT") return Update(request, std::move(respond));
  respond(WrongMethod(request, "GET, POST, PUT"));
}

void Participation::ServeChannel(const HttpRequest& request, const std::string& channel, Respond respond) {
  if (request.method == "GET") return respond(Describe(channel, false));
  if (request.method != "DELETE") return respond(WrongMethod(request, kChannelMethods));
  service_.Remove(channel, [respond = std::move(respond)](const auto& removed) mutable {
    respond(removed ? HttpResponse{.status = 204} : ErrorResponse(removed.error()));
  });
}

base::Handle Participation::ServeBlock(const std::string& channel, std::string_view which, Respond respond) {
  Chain* chain = service_.Find(channel);
  const auto number = chain != nullptr ? NumberOfBlock(*chain, which) : std::nullopt;
  if (chain == nullptr) {
    respond(ErrorResponse(404, "channel does not exist"));
  } else if (!number) {
    respond(ErrorResponse(400, fmt::format("invalid block ID: '{}' not equal <newest|oldest|config|(number)>", which)));
  } else if (*number < chain->first_block() || *number >= chain->height()) {
    respond(ErrorResponse(404, fmt::format("no such block number [{}] in index", *number)));
  } else {
    return chain->Read(*number, [respond = std::move(respond)](const base::Result<base::Bytes>& block) mutable {
      if (!block) return respond(ErrorResponse(500, block.error().message));
      respond(Uncached({.headers = {{"Content-Type", "application/octet-stream"}}, .body = block->ToString()}));
    });
  }
  return {};
}

void Participation::Join(const HttpRequest& request, Respond respond) {
  auto upload = UploadOf(request, "config-block");
  if (!upload) return respond(std::move(upload.error()));
  const msp::Block block(std::move(*upload));
  if (!block.view()) {
    return respond(
        ErrorResponse(400, fmt::format("cannot unmarshal file part config-block into a block: {}", kMalformed)));
  }
  if (block.is_config() && block.view()->header.number > 0) {
    return respond(ErrorResponse(400, fmt::format("cannot join: this is block {}, but this orderer is one node for "
                                                  "development and fetches no blocks from others; join with block 0",
                                                  block.view()->header.number)));
  }
  service_.Join(block, lifetime_.Guard([this, respond = std::move(respond)](const auto& channel) mutable {
    respond(channel ? Describe(*channel, true) : ErrorResponse(channel.error()));
  }));
}

void Participation::Update(const HttpRequest& request, Respond respond) {
  const auto upload = UploadOf(request, "config-update-envelope");
  if (!upload) return respond(upload.error());
  const auto message = ParseMessage(*upload);
  if (!message || !message->is_config_update()) {
    const std::string reason = message ? "its type is not CONFIG_UPDATE" : message.error().info;
    return respond(ErrorResponse(400, "invalid config update envelope: " + reason));
  }
  if (service_.Find(message->channel) == nullptr) {
    return respond(ErrorResponse(404, "cannot update: channel does not exist"));
  }
  service_.Order(*upload, lifetime_.Guard([this, channel = message->channel,
                                           respond = std::move(respond)](const Answer& answer) mutable {
    if (answer.ok()) return respond(Describe(channel, true));
    respond(ErrorResponse(answer.status == Status::kServiceUnavailable ? 503 : 400, "cannot update: " + answer.info));
  }));
}

HttpResponse Participation::List() const {
  nlohmann::ordered_json channels;
  for (const std::string& name : service_.Channels()) channels.push_back({{"name", name}, {"url", UrlOf(name)}});
  return Uncached(JsonResponse(200, {{"systemChannel", nullptr}, {"channels", channels}}));
}

HttpResponse Participation::Describe(const std::string& channel, bool is_created) const {
  const Chain* chain = service_.Find(channel);
  if (chain == nullptr) return ErrorResponse(404, "channel does not exist");
  HttpResponse response = JsonResponse(is_created ? 201 : 200, {{"name", channel},
                                                                {"url", UrlOf(channel)},
                                                                {"consensusRelation", "consenter"},
                                                                {"status", "active"},
                                                                {"height", chain->height()}});
  return is_created ? With(std::move(response), "Location", UrlOf(channel)) : Uncached(std::move(response));
}

}  // namespace grapevine::ordering
