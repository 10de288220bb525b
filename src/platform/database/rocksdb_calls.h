// The parts of RocksDB that need more than one LibraryCall: its iterators and its threads. Internal to the library.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/iterator.h>

#include <memory>
#include <utility>

#include "database/race_detection.h"

namespace grapevine::runtime {

template <typename Object>
void DeleteInLibrary(std::unique_ptr<Object> object) {
  const LibraryCode library;
  object.reset();
}

// Each step is LibraryCode, and what the caller does between the steps is checked.
class RocksDbIterator {
 public:
  RocksDbIterator(rocksdb::DB& database, const rocksdb::ReadOptions& options)
      : iterator_(LibraryCall(&database)->NewIterator(options)) {}
  ~RocksDbIterator() { DeleteInLibrary(std::move(iterator_)); }

  void Seek(const rocksdb::Slice& target) { LibraryCall(iterator_)->Seek(target); }
  void SeekToLast() { LibraryCall(iterator_)->SeekToLast(); }
  void Next() { LibraryCall(iterator_)->Next(); }
  void Prev() { LibraryCall(iterator_)->Prev(); }
  bool Valid() const { return iterator_->Valid(); }
  rocksdb::Slice key() const { return iterator_->key(); }
  rocksdb::Slice value() const { return iterator_->value(); }
  rocksdb::Status status() const { return iterator_->status(); }

 private:
  std::unique_ptr<rocksdb::Iterator> iterator_;
};

// Returns an environment that uses these files, and whose flushes and compactions are LibraryCode.
std::unique_ptr<rocksdb::Env> MakeRocksDbEnvironment(const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace grapevine::runtime
