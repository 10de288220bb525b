// An index that can be made to behave like a LevelDB database that could not be opened again after a failed write.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/files.h"

namespace grapevine::committer::testing {

class ClosingIndex final : public base::KeyValueIndex {
 public:
  using Visit = std::function<bool(base::ByteView key, base::ByteView value)>;

  // A write that finds `closes` set resets it. That write and all later calls fail.
  ClosingIndex(std::unique_ptr<base::KeyValueIndex> index, bool& closes) : index_(std::move(index)), closes_(closes) {}

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override {
    return is_closed_ ? Closed() : index_->Get(key);
  }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return is_closed_ ? Closed() : index_->Scan(prefix, visit);
  }
  base::Result<void> ScanFrom(base::ByteView prefix, base::ByteView start, const Visit& visit) const override {
    return is_closed_ ? Closed() : index_->ScanFrom(prefix, start, visit);
  }
  base::Result<std::unique_ptr<base::KeyValueIndex>> TakeSnapshot() const override {
    return is_closed_ ? Closed() : index_->TakeSnapshot();
  }
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override {
    is_closed_ = is_closed_ || std::exchange(closes_, false);
    return is_closed_ ? Closed() : index_->Write(batch, sync);
  }

 private:
  static std::unexpected<base::Error> Closed() { return base::Fail(base::ErrorCode::kIo, "the index is closed"); }

  std::unique_ptr<base::KeyValueIndex> index_;
  bool& closes_;
  bool is_closed_ = false;
};

}  // namespace grapevine::committer::testing
