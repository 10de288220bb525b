#include "launching/docker/image_build.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/duration.h"
#include "base/escaping.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

constexpr std::size_t kMaxCompiledBytes = std::size_t{2} << 30;  // they are held in memory
constexpr base::Duration kInspectionPatience = std::chrono::seconds(30);

bool IsUnnamedImage(const std::string& description) {
  const auto image = nlohmann::json::parse(description, nullptr, false);
  const auto lacks = [&](const char* names) { return !image.contains(names) || image[names].empty(); };
  return image.is_object() && lacks("RepoTags") && lacks("RepoDigests");
}

}  // namespace

ImageBuild::ImageBuild(const ImageBuildParts& parts, std::shared_ptr<const chaincode::Package> package,
                       ChaincodeLanguage language, std::string image, Done done)
    : parts_(parts),
      package_(std::move(package)),
      language_(language),
      image_(std::move(image)),
      builder_("build-" + ContainerName(parts.configuration, package_->id)),
      choices_(BaseImageChoices(parts.configuration.docker, language)),
      done_(std::move(done)),
      since_(parts.environment.executor.Now()) {
  Inspect(image_, [this](bool is_there) { is_there ? End({}) : ChooseImages(0); });
}

void ImageBuild::Inspect(const std::string& image, std::move_only_function<void(bool)> inspected) {
  const std::string path = base::PercentEncode(image, "-._~/");  // the slashes of a name are those of the path
  step_ = parts_.client.Call({.method = "GET", .target = "/images/" + path + "/json", .patience = kInspectionPatience},
                             [this, image, inspected = std::move(inspected)](const Result<std::string>& found) mutable {
                               if (found || found.error().code == ErrorCode::kNotFound)
                                 return inspected(found.has_value());
                               if (found.error().code == ErrorCode::kUnavailable)
                                 return End(std::unexpected(found.error()));
                               End(base::Wrap(found.error(), "could not inspect image '{}'", image));
                             });
}

void ImageBuild::ChooseImages(std::size_t index) {
  const auto compile = [this] { turn_ = parts_.compilers.Take([this] { Compile(); }); };
  const auto provide_runtime = [this, compile] {
    Inspect(images_->runtime.name,
            [this, compile](bool is_there) { is_there ? compile() : Pull(images_->runtime, compile); });
  };
  if (index == choices_.size()) {
    images_ = &choices_.front();
    return Pull(images_->builder, provide_runtime);
  }
  Inspect(choices_[index].builder.name, [this, index, provide_runtime](bool is_there) {
    if (!is_there) return ChooseImages(index + 1);
    images_ = &choices_[index];
    provide_runtime();
  });
}

void ImageBuild::Pull(const BaseImage& image, base::Task pulled) {
  parts_.environment.log.Info("Docker pulls {}", image.name);
  // Docker would pull all tags of a name that has none.
  const bool has_tag = image.name.find(':', image.name.rfind('/') + 1) != std::string::npos;
  CallWithProgress(
      {.method = "POST",
       .target = "/images/create?fromImage=" + base::PercentEncode(image.name) + (has_tag ? "" : "&tag=latest")},
      [this, &image, pulled = std::move(pulled)](const Result<void>& ended, const DockerProgress& /*said*/) mutable {
        if (ended) return pulled();
        End(base::Wrap(ended.error(), "Docker lacks the image '{}' that {} names, and could not pull it", image.name,
                       image.key));
      });
}

void ImageBuild::Compile() {
  parts_.environment.log.Info("Docker builds {} in {}", package_->id, images_->builder.name);
  const base::Duration limit = parts_.configuration.docker.build_timeout;
  timer_ = parts_.environment.executor.After(limit, [this, limit] {
    FailWithOutput(fmt::format("it has taken longer than chaincode.installTimeout ({})", base::FormatDuration(limit)));
  });
  container_ = parts_.containers.Run(
      {.name = builder_,
       .settings = BuilderSettings(parts_.configuration, language_, *images_, package_->metadata.path),
       .archive = base::Bytes(package_->code),
       .folder = "/chaincode/input"},
      [this, deadline = parts_.environment.executor.Now() + limit](const Result<int>& status) {
        if (parts_.environment.executor.Now() >= deadline) return;  // the timer ends the build
        if (!status) return End(std::unexpected(status.error()));
        *status == 0 ? Download() : FailWithOutput(fmt::format("Error returned from build: {}", *status));
      });
}

void ImageBuild::FailWithOutput(std::string what) {
  timer_.Reset();
  step_ = parts_.containers.ReadLastLines(builder_, [this, what = std::move(what)](const std::string& lines) {
    End(base::Fail(ErrorCode::kInvalid, "{} \"{}\"", what, lines));
  });
}

void ImageBuild::Download() {
  const auto take = [this](base::ByteView piece) -> Result<void> {
    output_.emplace_back(piece);
    output_bytes_ += piece.size();
    if (output_bytes_ <= kMaxCompiledBytes) return {};
    return base::Fail(ErrorCode::kExhausted, "it has more than {} bytes", kMaxCompiledBytes);
  };
  step_ = parts_.client.Call(
      {.method = "GET",
       .target = "/containers/" + builder_ + "/archive?path=" + base::PercentEncode("/chaincode/output/."),
       .stream = take},
      [this](const Result<std::string>& downloaded) {
        if (!downloaded) return End(base::Wrap(downloaded.error(), "could not download what was compiled"));
        std::vector<TarFile> files = {{"Dockerfile", {Dockerfile(language_, *images_)}}};
        files.push_back({"binpackage.tar", std::move(output_)});
        step_ = parts_.environment.workers.Run(
            base::WorkKind::kDisk, [files = std::move(files)]() mutable { return WriteTar(std::move(files)); },
            [this](Result<std::string> context) {
              context ? Assemble(std::move(*context)) : End(std::unexpected(context.error()));
            });
      });
}

void ImageBuild::Assemble(std::string context) {
  const config::DockerConfig& config = parts_.configuration.docker;
  CallWithProgress({.method = "POST",
                    .target = fmt::format("/build?t={}&networkmode={}&rm=1&forcerm=1{}", image_,
                                          base::PercentEncode(config.host.network_mode), config.pull ? "&pull=1" : ""),
                    .content_type = "application/x-tar",
                    .body = base::Bytes(std::move(context))},
                   [this](const Result<void>& built, const DockerProgress& progress) {
                     if (built) return End({});
                     RemoveHalfImage(progress.last_image,
                                     base::Wrap(built.error(), "could not make the image").error());
                   });
}

// Docker keeps the result of the last step that has succeeded. An image that has a name belongs to somebody else.
void ImageBuild::RemoveHalfImage(const std::string& id, base::Error cause) {
  timer_.Reset();
  auto end = [this, cause = std::move(cause)](const Result<std::string>& /*removed*/) { End(std::unexpected(cause)); };
  if (id.empty()) return end({});
  step_ =
      parts_.client.Call({.method = "GET", .target = "/images/" + id + "/json", .patience = kInspectionPatience},
                         [this, id, end](const Result<std::string>& found) {
                           if (!found || !IsUnnamedImage(*found)) return end({});
                           step_ = parts_.client.Call(
                               {.method = "DELETE", .target = "/images/" + id, .patience = kInspectionPatience}, end);
                         });
}

void ImageBuild::CallWithProgress(DockerRequest request,
                                  std::move_only_function<void(Result<void>, const DockerProgress&)> ended) {
  const auto progress = std::make_shared<DockerProgress>();
  const auto lines = std::make_shared<LineSplitter>([progress](std::string_view line) { progress->Add(line); });
  request.stream = [lines](base::ByteView piece) {
    lines->Add(piece);
    return Result<void>();
  };
  step_ = parts_.client.Call(std::move(request),
                             [progress, lines, ended = std::move(ended)](const Result<std::string>& answer) mutable {
                               lines->Finish();
                               if (!progress->error.empty())
                                 return ended(base::Fail(ErrorCode::kInvalid, "{}", progress->error), *progress);
                               ended(answer ? Result<void>() : std::unexpected(answer.error()), *progress);
                             });
}

void ImageBuild::End(Result<void> result) {
  if (images_ != nullptr) {
    parts_.environment.metrics
        .GetTimeHistogram("dockercontroller_chaincode_container_build_duration",
                          "The time to build a chaincode image in seconds.",
                          {{"chaincode", package_->id}, {"success", result ? "true" : "false"}})
        .Observe(parts_.environment.executor.Now() - since_);
  }
  std::exchange(done_, nullptr)(std::move(result));
}

}  // namespace grapevine::runtime
