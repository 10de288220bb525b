#include "ledger/sealed_format.h"

#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "ledger/checksum.h"

namespace grapevine::ledger {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr ByteView kSealedMagic = "GVZ1";
constexpr std::size_t kSealedWord = 4;
constexpr std::size_t kSealedTrailerBytes = 3 * kSealedWord;  // plain size, its checksum, kSealedMagic
constexpr std::uint64_t kMaxSealedPlainBytes = 1ULL << 31;
constexpr std::size_t kSealedPieceBytes = 8 * kSealedFrameBytes;  // So much is read at a time for sealing.
constexpr std::uint64_t kSampledFrames = 32;
// Higher levels gain little, because signatures and hashes are most of what remains.
constexpr int kSealingLevel = 1;

std::string SealedWord(std::uint64_t value) {
  std::string word;
  for (std::size_t i = 0; i < kSealedWord; ++i) word.push_back(static_cast<char>(value >> (8 * i)));
  return word;
}

// Missing bytes count as zeros.
std::uint64_t SealedWordAt(ByteView bytes, std::size_t at) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < kSealedWord && at + i < bytes.size(); ++i) {
    value |= std::uint64_t{static_cast<unsigned char>(bytes[at + i])} << (8 * i);
  }
  return value;
}

std::string SealedTrailer(std::uint64_t plain_bytes) {
  const std::string size = SealedWord(plain_bytes);
  return size + SealedWord(Crc32c(size)) + std::string(kSealedMagic);
}

class FramePacker {
 public:
  // The result is valid until the next call.
  Result<ByteView> Pack(ByteView plain) {
    if (context_ == nullptr) return Fail(ErrorCode::kExhausted, "there is no memory for compression");
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_compressionLevel, kSealingLevel);
    ZSTD_CCtx_setParameter(context_.get(), ZSTD_c_checksumFlag, 1);
    const std::size_t size = ZSTD_compress2(context_.get(), frame_.data(), frame_.size(), plain.data(), plain.size());
    if (ZSTD_isError(size) != 0) return Fail(ErrorCode::kInternal, "compression fails: {}", ZSTD_getErrorName(size));
    return ByteView(frame_).substr(0, size);
  }

 private:
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context_{ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::string frame_ = std::string(ZSTD_compressBound(kSealedFrameBytes), '\0');
};

class SealedFile final : public base::File {
 public:
  SealedFile(std::unique_ptr<base::File> file, std::string path, std::uint64_t size, std::uint64_t table)
      : file_(std::move(file)), path_(std::move(path)), size_(size), table_(table) {}

  Result<std::uint64_t> Size() const override { return size_; }
  Result<std::string> ReadAt(std::uint64_t offset, std::size_t length) const override {
    std::string content;
    while (offset < size_ && content.size() < length) {
      GRAPEVINE_ASSIGN(const auto& frame, Unpack(offset / kSealedFrameBytes));
      const ByteView part = frame.substr(offset % kSealedFrameBytes, length - content.size());
      content += part;
      offset += part.size();
    }
    return content;
  }
  Result<void> Append(ByteView /*data*/) override { return ReadOnly(); }
  Result<void> Truncate(std::uint64_t /*size*/) override { return ReadOnly(); }
  Result<void> Sync() override { return ReadOnly(); }

 private:
  Result<void> ReadOnly() const { return Fail(ErrorCode::kIo, "'{}' is sealed, and cannot be written", path_); }

  // The result is valid until this thread's next call.
  Result<ByteView> Unpack(std::uint64_t frame) const {
    thread_local const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
    thread_local std::string plain(kSealedFrameBytes, '\0');
    if (context == nullptr) return Fail(ErrorCode::kExhausted, "there is no memory to unpack '{}'", path_);
    const auto damaged = [&](const char* problem) {
      return Fail(ErrorCode::kCorrupt, "'{}', frame {}: {}", path_, frame, problem);
    };
    GRAPEVINE_ASSIGN(const auto& bounds, file_->ReadAt(table_ + frame * kSealedWord, 2 * kSealedWord));
    const std::uint64_t begin = SealedWordAt(bounds, 0);
    const std::uint64_t end = SealedWordAt(bounds, kSealedWord);
    if (end <= begin || end - begin > 2 * kSealedFrameBytes) return damaged("its entry in the table is damaged");
    GRAPEVINE_ASSIGN(const auto& packed, file_->ReadAt(begin, end - begin));
    // The library would also decode its obsolete formats.
    if (SealedWordAt(packed, 0) != ZSTD_MAGICNUMBER) return damaged("it is not a zstd frame");
    const std::size_t expected = std::min<std::uint64_t>(kSealedFrameBytes, size_ - frame * kSealedFrameBytes);
    const std::size_t size = ZSTD_decompressDCtx(context.get(), plain.data(), expected, packed.data(), packed.size());
    if (size != expected) return damaged(ZSTD_isError(size) != 0 ? ZSTD_getErrorName(size) : "it is too short");
    return ByteView(plain).substr(0, size);
  }

  std::unique_ptr<base::File> file_;
  std::string path_;
  std::uint64_t size_;   // the size of the plain file
  std::uint64_t table_;  // the offset of the table
};

}  // namespace

Result<void> WriteSealed(const base::File& plain, base::File& sealed) {
  GRAPEVINE_ASSIGN(const auto& size, plain.Size());
  if (size > kMaxSealedPlainBytes) return Fail(ErrorCode::kExhausted, "a file of {} bytes is too large", size);
  FramePacker packer;
  std::string table = SealedWord(0);
  std::uint64_t written = 0;
  for (std::uint64_t offset = 0; offset < size; offset += kSealedPieceBytes) {
    const std::size_t wanted = std::min<std::uint64_t>(kSealedPieceBytes, size - offset);
    GRAPEVINE_ASSIGN(const auto& piece, plain.ReadAt(offset, wanted));
    if (piece.size() != wanted) return Fail(ErrorCode::kIo, "the file has become shorter");
    std::string frames;
    for (std::size_t at = 0; at < wanted; at += kSealedFrameBytes) {
      GRAPEVINE_ASSIGN(const auto& frame, packer.Pack(ByteView(piece).substr(at, kSealedFrameBytes)));
      frames += frame;
      table += SealedWord(written + frames.size());
    }
    GRAPEVINE_TRY(sealed.Append(frames));
    written += frames.size();
  }
  table += SealedTrailer(size);
  return sealed.Append(SealedWord(ZSTD_MAGIC_SKIPPABLE_START) + SealedWord(table.size()) + table);
}

Result<std::unique_ptr<base::File>> ReadSealed(std::unique_ptr<base::File> sealed, std::string path) {
  GRAPEVINE_ASSIGN(const auto& size, sealed->Size());
  const std::uint64_t end = size - std::min<std::uint64_t>(size, kSealedTrailerBytes);
  GRAPEVINE_ASSIGN(const auto& trailer, sealed->ReadAt(end, kSealedTrailerBytes));
  const std::uint64_t plain_bytes = SealedWordAt(trailer, 0);
  const std::uint64_t table_bytes = ((plain_bytes + kSealedFrameBytes - 1) / kSealedFrameBytes + 1) * kSealedWord;
  if (trailer != SealedTrailer(plain_bytes) || plain_bytes > kMaxSealedPlainBytes || table_bytes > end) {
    return Fail(ErrorCode::kCorrupt, "'{}' does not end with the table of a sealed block file", path);
  }
  return std::make_unique<SealedFile>(std::move(sealed), std::move(path), plain_bytes, end - table_bytes);
}

Result<double> EstimateSealedShare(const base::File& plain) {
  GRAPEVINE_ASSIGN(const auto& size, plain.Size());
  FramePacker packer;
  std::size_t before = 0;
  std::size_t after = 0;
  const std::uint64_t stride = std::max<std::uint64_t>(kSealedFrameBytes, size / kSampledFrames);
  for (std::uint64_t offset = 0; offset < size; offset += stride) {
    const auto piece = plain.ReadAt(offset, kSealedFrameBytes);
    GRAPEVINE_ASSIGN(const auto& frame, piece ? packer.Pack(*piece) : std::unexpected(piece.error()));
    before += piece->size();
    after += frame.size();
  }
  return after >= before ? 1 : static_cast<double>(after) / static_cast<double>(before);
}

}  // namespace grapevine::ledger
