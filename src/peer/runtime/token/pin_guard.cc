#include "runtime/token/pin_guard.h"

#include <fcntl.h>
#include <unistd.h>

#include "crypto/hash.h"
#include "os/read_file.h"

namespace grapevine::runtime {

std::string PinGuard::MarkOf(std::string_view token) const {
  constexpr std::size_t kHexDigits = 4;
  return crypto::Sha256(std::string(token) + pin_).ToHex().substr(0, kHexDigits) + "\n";
}

bool PinGuard::WasRefusedBy(std::string_view token) const {
  const std::string mark = MarkOf(token);
  return mark == unwritten_mark_ || (!file_.empty() && ReadTextFile(file_, "a refused PIN") == mark);
}

void PinGuard::NoteRefusal(std::string_view token) {
  unwritten_mark_ = MarkOf(token);
  unlink(file_.c_str());  // another user may have written it
  const int descriptor = open(file_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor < 0) return;
  if (std::cmp_equal(write(descriptor, unwritten_mark_.data(), unwritten_mark_.size()), unwritten_mark_.size())) {
    unwritten_mark_.clear();
  }
  close(descriptor);
}

void PinGuard::NoteSuccess() { unlink(file_.c_str()); }

std::string PinGuard::DescribeRefusal() const {
  const std::string remedy = "correct peer.BCCSP.PKCS11.Pin and start again";
  if (!unwritten_mark_.empty()) {
    return "that cannot be noted in the data folder, so each run tries it again, which may lock the token; " + remedy;
  }
  return "it is not tried again lest the token lock; " + remedy + ", or remove '" + file_ +
         "' to have this PIN tried once more";
}

}  // namespace grapevine::runtime
