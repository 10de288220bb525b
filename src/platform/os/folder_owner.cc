#include "os/folder_owner.h"

#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <tuple>
#include <utility>

#include "os/crash_guard.h"

namespace grapevine::runtime {
namespace {

struct Account {
  std::string name;
  gid_t group = 0;
};

std::optional<Account> FindAccount(uid_t user) {
  constexpr std::size_t kMaxEntryBytes = 16UL << 10;
  std::vector<char> texts(kMaxEntryBytes);
  passwd entry{};
  passwd* found = nullptr;
  if (getpwuid_r(user, &entry, texts.data(), texts.size(), &found) != 0 || found == nullptr) return std::nullopt;
  return Account{.name = entry.pw_name, .group = entry.pw_gid};
}

}  // namespace

std::string NameOfUser(uid_t user) {
  const auto account = FindAccount(user);
  return account ? account->name : std::to_string(user);
}

std::optional<FolderOwner> FindOtherOwner(const std::string& data_folder) {
  if (geteuid() != 0 || data_folder.empty()) return std::nullopt;
  struct stat state{};
  const bool has_run = stat((data_folder + "/grapevine").c_str(), &state) == 0;
  if ((!has_run && stat(data_folder.c_str(), &state) != 0) || state.st_uid == 0) return std::nullopt;
  const auto account = FindAccount(state.st_uid);
  return FolderOwner{.user = state.st_uid,
                     .group = account ? account->group : state.st_gid,
                     .name = NameOfUser(state.st_uid),
                     .has_run = has_run};
}

// The real ids change too, since access() goes by them. The saved user stays root's, which is the way back.
base::Result<void> ActingUser::Become(const FolderOwner& owner) {
  user_ = getuid();
  group_ = getgid();
  groups_.resize(static_cast<std::size_t>(std::max(0, getgroups(0, nullptr))));
  is_acting_ = getgroups(static_cast<int>(groups_.size()), groups_.data()) >= 0;
  if (is_acting_ && initgroups(owner.name.c_str(), owner.group) == 0 &&
      setresgid(owner.group, owner.group, owner.group) == 0 && setresuid(owner.user, owner.user, 0) == 0) {
    RestoreCoreDumpChoice();
    return {};
  }
  const int reason = errno;
  Return();
  return base::Fail(base::ErrorCode::kDenied,
                    "cannot act as user {0}, the owner of the data folder: {1}; run this command as {0}", owner.name,
                    std::strerror(reason));
}

void ActingUser::KeepReading() {
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets{};
  if (syscall(SYS_capget, &header, sets.data()) != 0) return;
  sets[0].effective |= sets[0].permitted & (1U << CAP_DAC_READ_SEARCH);
  syscall(SYS_capset, &header, sets.data());
}

base::Result<void> ActingUser::Stay() {
  if (setresuid(getuid(), getuid(), getuid()) != 0) {
    return base::Fail(base::ErrorCode::kDenied, "cannot give up the rights of root: {}", std::strerror(errno));
  }
  RestoreCoreDumpChoice();
  is_acting_ = false;
  return {};
}

// A failure leaves the process with fewer rights, which does no harm.
void ActingUser::Return() {
  if (!std::exchange(is_acting_, false)) return;
  std::ignore = setresuid(user_, 0, 0);
  std::ignore = setresgid(group_, group_, group_);
  std::ignore = setgroups(groups_.size(), groups_.data());
  RestoreCoreDumpChoice();
}

}  // namespace grapevine::runtime
