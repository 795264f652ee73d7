// The record format of chunk payloads, and the performance-critical loops over page bytes.
//
// FORMAT. A payload is a sequence of one or more records without padding. Integers are
// little-endian. A record starts with a 4-byte header: bits 0-2 are the kind, and bits 3-31 the
// number of a 4,096-byte page. The body depends on the kind:
//
//   0 zero   u32 count: pages number .. number + count - 1 are zero
//   1 raw    the 4,096 bytes of the page
//   2 words  a delta: the 8-byte words in which the page differs from the receiver's
//              u64 block mask: bit i covers the 64 bytes at offset 64 i; not 0
//              for each set bit, ascending:
//                u8 word mask: bit j covers the 8 bytes at offset 8 j of that block; not 0
//                for each set bit, ascending: the new 8 bytes
//            The body is shorter than 2,048 bytes.
//   3 lz4    u16 size (1 .. 3,584), then an LZ4 block of that size that decodes to the page
//
// Page numbers ascend strictly within a payload, where a zero record counts as its last page. So
// each page occurs at most once, and records are independent. Kinds 4-7 are invalid. A `words`
// record applies to the receiver's page after all previously staged chunks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/failure.h"
#include "core/page_bitmap.h"

namespace mycelium {

enum class RecordKind : uint8_t { kZero = 0, kRaw = 1, kWords = 2, kLz4 = 3 };

inline constexpr size_t kRecordHeadBytes = 4;
// Page numbers have 29 bits: 2 TiB.
inline constexpr size_t kPagesMax = size_t{1} << 29;
// The delta size from which a page is sent in full. Beyond half a page, the work per byte saved
// exceeds the cost of copying, for both sender and receiver.
inline constexpr size_t kWordsBytesEnd = 2048;
// The output space that computing a delta may touch. The last block before the limit is written in
// full, with stores of up to 32 bytes.
inline constexpr size_t kWordsRoomBytes = kWordsBytesEnd + 128;
// An lz4 record must save at least 1/8 of a page, or it is not worth the receiver's time.
inline constexpr size_t kLz4BytesMax = kPageBytes - kPageBytes / 8;
inline constexpr size_t kRecordBytesMax = kRecordHeadBytes + kPageBytes;

// The page loops for one instruction set. All variants give bit-identical results.
struct PageOps {
  const char* isa;  // `avx2`, `neon` or `portable`
  bool (*is_zero)(const uint8_t* page);
  bool (*equal)(const uint8_t* page, const uint8_t* base);
  // Writes the body of a `words` record to `out`, which has kWordsRoomBytes. Returns its size, 0
  // for equal pages, or kWordsBytesEnd if it would be too long; `out` is then undefined.
  size_t (*difference)(const uint8_t* page, const uint8_t* base, uint8_t* out);
};

// Returns the fastest variant that this machine can run.
const PageOps& BestPageOps();
// Returns all variants that this machine can run, with `portable` last.
std::vector<const PageOps*> UsablePageOps();

// Returns the size of the `words` body at the start of `bytes`, or 0 if it is malformed.
size_t CheckDifference(std::span<const uint8_t> bytes);
// Applies a delta to `page`. The body must have passed CheckDifference.
void ApplyDifference(const uint8_t* body, uint8_t* page);

// A payload is malformed or does not fit the image. what() names the record and the reason.
class ChunkError : public CodedFailure {
 public:
  explicit ChunkError(const std::string& message) : CodedFailure("ERR_RAM_CHUNK", message) {}
};

struct PageRecord {
  RecordKind kind;
  uint32_t page;
  uint32_t count;                 // the run length for kZero, otherwise 1
  std::span<const uint8_t> body;  // a view of the payload; empty for kZero
};

// Iterates over a payload's records and validates their kinds, lengths, page numbers and order. It
// does not validate compressed data.
class RecordReader {
 public:
  // `payload` must outlive the reader. `pages` is the size of the image.
  RecordReader(std::span<const uint8_t> payload, size_t pages) : payload_(payload), pages_(pages) {}

  // Reads the next record, or returns false at the end. After a ChunkError the reader is unusable.
  bool Next(PageRecord& out);

 private:
  [[noreturn]] void Refuse(const char* reason) const;
  std::span<const uint8_t> Take(size_t bytes);
  void TakeBody(PageRecord& out);

  std::span<const uint8_t> payload_;
  size_t pages_;
  size_t offset_ = 0;
  size_t record_offset_ = 0;
  size_t page_next_ = 0;
};

// Decompresses an lz4 record. Returns false if it is corrupt; `page` is then undefined.
bool DecompressPage(std::span<const uint8_t> body, uint8_t* page);

// An LZ4 compressor with its working memory.
class PageCompressor {
 public:
  PageCompressor();
  // Compresses a page into `out`, which has kLz4BytesMax. Returns the size, or 0 if it is larger.
  size_t Compress(const uint8_t* page, uint8_t* out);

 private:
  std::vector<uint64_t> state_;
};

namespace page_ops {
#if defined(__x86_64__)
extern const PageOps kAvx2;
#endif
#if defined(__aarch64__)
extern const PageOps kNeon;
#endif
extern const PageOps kPortable;
}  // namespace page_ops

}  // namespace mycelium
