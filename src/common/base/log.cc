#include "base/log.h"

namespace grapevine::base {

Logger Logger::Named(std::string_view child) const {
  Logger named = *this;
  named.name_.append(name_.empty() ? "" : ".").append(child);
  return named;
}

Logger Logger::Renamed(std::string_view name) const {
  constexpr std::string_view kUsualRoot = "gossip";
  Logger renamed = *this;
  std::string& whole = renamed.name_;
  whole.resize(root_size_);
  if (whole.empty() || whole == kUsualRoot) {
    whole = name;
    renamed.root_size_ = 0;
  } else if (name.substr(0, name.find('.')) == kUsualRoot) {
    whole.append(name.substr(kUsualRoot.size()));
  } else {
    whole.append(".").append(name);
  }
  return renamed;
}

Logger Logger::With(std::string key, std::variant<std::string, Duration> value) const {
  if (sink_ == nullptr) return *this;
  std::vector<LogField> fields = fields_ != nullptr ? *fields_ : std::vector<LogField>();
  std::erase_if(fields, [&](const LogField& field) { return field.key == key; });
  fields.push_back({std::move(key), std::move(value)});
  Logger extended = *this;
  extended.fields_ = std::make_shared<const std::vector<LogField>>(std::move(fields));
  return extended;
}

void Logger::Write(LogLevel level, std::string_view line) const {
  if (fields_ == nullptr) return sink_->Write(level, name_, line);
  sink_->WriteWithFields(level, name_, line, *fields_);
}

bool LogLimit::Allow(std::uint64_t* suppressed) {
  const SteadyTime now = executor_.Now();
  if (now - window_start_ >= period_) {
    window_start_ = now;
    used_ = 0;
  }
  if (used_ >= burst_) {
    ++held_back_;
    return false;
  }
  ++used_;
  if (suppressed != nullptr) *suppressed = held_back_;
  held_back_ = 0;
  return true;
}

}  // namespace grapevine::base
