#include "operations/process_metrics.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>

#include "database/storage_usage.h"

namespace grapevine::runtime {

namespace {

// The fields of /proc/self/stat that are used here.
struct ProcessStatus {
  std::uint64_t cpu_ticks = 0;
  std::uint64_t threads = 0;
  std::uint64_t start_ticks = 0;  // since the machine was started
  std::uint64_t virtual_bytes = 0;
  std::uint64_t resident_pages = 0;
};

std::optional<ProcessStatus> ReadStatus() {
  std::ifstream file("/proc/self/stat");
  const std::string text((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  // The second field is the program's name in brackets, which may have blanks; the others are numbers.
  const std::size_t name_end = text.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  std::istringstream fields(text.substr(name_end + 1));
  ProcessStatus status;
  std::string field;
  for (int number = 3; fields >> field; ++number) {
    const auto value = [&] { return std::strtoull(field.c_str(), nullptr, 10); };
    if (number == 14 || number == 15) status.cpu_ticks += value();  // in the program, and in the system for it
    if (number == 20) status.threads = value();
    if (number == 22) status.start_ticks = value();
    if (number == 23) status.virtual_bytes = value();
    if (number == 24) status.resident_pages = value();
  }
  return status;
}

// Returns the resident pages that belong to files or to shared memory.
std::uint64_t ResidentFilePages() {
  std::ifstream file("/proc/self/statm");
  std::uint64_t all = 0;
  std::uint64_t resident = 0;
  std::uint64_t of_files = 0;
  file >> all >> resident >> of_files;
  return of_files;
}

double Seconds(std::uint64_t ticks) { return static_cast<double>(ticks) / static_cast<double>(sysconf(_SC_CLK_TCK)); }

template <typename Resource>
std::uint64_t LimitOf(Resource resource) {
  rlimit limit{};
  return getrlimit(resource, &limit) == 0 ? limit.rlim_cur : 0;
}

std::optional<std::size_t> CountDescriptors() {
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; !error && entry != end;
       entry.increment(error)) {
    ++count;
  }
  if (error || count == 0) return std::nullopt;
  return count - 1;  // without the one by which they were counted
}

}  // namespace

ProcessMetrics::ProcessMetrics(base::WallTime now) {
  const auto status = ReadStatus();
  timespec since_boot{};
  if (!status || clock_gettime(CLOCK_BOOTTIME, &since_boot) != 0) return;
  const double running = static_cast<double>(since_boot.tv_sec) - Seconds(status->start_ticks);
  start_seconds_ = std::chrono::duration<double>(now.time_since_epoch()).count() - running;
}

std::vector<ProcessMetric> ProcessMetrics::Read(const base::Metrics& metrics) const {
  std::vector<ProcessMetric> read;
  const auto add = [&](const char* name, const char* type, const char* help, auto value) {
    read.push_back({.name = name, .type = type, .help = help, .value = static_cast<double>(value)});
  };
  if (const auto status = ReadStatus()) {
    add("process_cpu_seconds_total", "counter", "Processor time used, in seconds.", Seconds(status->cpu_ticks));
    add("process_virtual_memory_bytes", "gauge", "Virtual memory.", status->virtual_bytes);
    const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
    add("process_resident_memory_bytes", "gauge", "Memory in use.", status->resident_pages * page_bytes);
    add("process_resident_memory_file_bytes", "gauge", "The part of the memory in use that is mapped files.",
        ResidentFilePages() * page_bytes);
    add("go_threads", "gauge", "Threads of the operating system.", status->threads);
  }
  if (const auto open = CountDescriptors()) add("process_open_fds", "gauge", "Open file descriptors.", *open);
  if (start_seconds_ > 0) {
    add("process_start_time_seconds", "gauge", "Start of the process, in seconds since 1970.", start_seconds_);
  }
  add("process_max_fds", "gauge", "Most file descriptors that may be open.", LimitOf(RLIMIT_NOFILE));
  add("process_virtual_memory_max_bytes", "gauge", "Most virtual memory that may be used.", LimitOf(RLIMIT_AS));
  add("process_network_receive_bytes_total", "counter", "Bytes received on connections.",
      metrics.CounterValue("rpc_received_bytes"));
  add("process_network_transmit_bytes_total", "counter", "Bytes sent on connections.",
      metrics.CounterValue("rpc_sent_bytes"));
  const auto add_storage = [&](const StorageUsage& usage, const char* cache, const char* buffers, const char* wait) {
    add(cache, "gauge", "Memory in the cache of table blocks.", usage.cache_bytes);
    add(buffers, "gauge", "Memory in write buffers.", usage.write_buffer_bytes);
    add(wait, "counter", "Time that writers have waited for flushes and compactions, in seconds.",
        std::chrono::duration<double>(usage.write_wait).count());
  };
  add_storage(StorageUsage::OfLevelDb(), "grapevine_leveldb_cache_bytes", "grapevine_leveldb_write_buffer_bytes",
              "grapevine_leveldb_write_wait_seconds_total");
  add_storage(StorageUsage::OfRocksDb(), "grapevine_rocksdb_cache_bytes", "grapevine_rocksdb_write_buffer_bytes",
              "grapevine_rocksdb_write_wait_seconds_total");
  return read;
}

std::string ProcessMetrics::ToText(const base::Metrics& metrics) const {
  std::string text;
  for (const ProcessMetric& metric : Read(metrics)) {
    text +=
        fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n{0} {3}\n", metric.name, metric.help, metric.type, metric.value);
  }
  return text;
}

void ShowVersion(const std::string& version, base::Metrics& metrics, const std::string& fabric_release) {
  metrics.GetGauge("grapevine_version", "The version of this program.", {{"version", version}}).Set(1);
  metrics
      .GetGauge("fabric_version", "The version that /version gives.",
                {{"version", fabric_release.empty() ? version : fabric_release}})
      .Set(1);
}

}  // namespace grapevine::runtime
