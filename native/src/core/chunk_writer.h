// Packs page records into chunks: bounded buffers that start with space for a header.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/chunk_pool.h"
#include "core/page_codec.h"

namespace mycelium {

// The space reserved at the start of each chunk for the sender's header.
inline constexpr size_t kChunkHeadBytes = 64;
// The smallest chunk size limit. It fits the header and the largest record, with a margin.
inline constexpr size_t kChunkBytesMin = 8192;
// The largest chunk size limit. It keeps payload sizes well within 32 bits.
inline constexpr size_t kChunkBytesMax = size_t{1} << 30;

struct Chunk {
  ChunkBuffer data;
  size_t bytes = 0;  // kChunkHeadBytes of zeroes, then the payload
  size_t pages = 0;
  uint64_t checksum = 0;  // HashBytes of the payload
};

// Payload bytes by record kind.
struct EncodedBytes {
  uint64_t zero = 0;
  uint64_t words = 0;
  uint64_t raw = 0;
  uint64_t lz4 = 0;
};

struct EncodingCounts {
  // Page counts by record kind.
  uint64_t zero = 0;
  uint64_t equal = 0;  // unchanged pages, which need no record
  uint64_t words = 0;
  uint64_t raw = 0;
  uint64_t lz4 = 0;
  // The size of the records, with their headers. Payloads contain nothing else.
  EncodedBytes bytes;
};

struct EncodeOptions {
  bool lz4 = false;
  size_t chunk_bytes_max = size_t{1} << 20;
};

class ChunkWriter {
 public:
  // Throws std::out_of_range unless the size limit is in kChunkBytesMin .. kChunkBytesMax.
  ChunkWriter(const EncodeOptions& options, std::shared_ptr<ChunkPool> pool);

  // Adds a zero page. All Add methods need pages in ascending order, and throw std::bad_alloc.
  void AddZero(size_t page);
  // Adds a non-zero page in full, compressed with lz4 if that is enabled and worthwhile.
  void AddComplete(size_t page, const uint8_t* content);
  // Adds a page as a `words` delta against `base` if that is short enough, or else in full. Returns
  // the kind written, or kZero if the pages are equal and nothing was written. For kWords, `body`
  // points to the delta.
  RecordKind AddChanged(size_t page, const uint8_t* content, const uint8_t* base,
                        const uint8_t*& body);

  // Whether the next record might not fit the current chunk.
  bool IsFull() const { return data_ != nullptr && capacity_ - at_ < kRoomBytes; }
  const EncodingCounts& counts() const { return counts_; }
  EncodingCounts& counts() { return counts_; }
  // Ends the current chunk, if any. Throws std::bad_alloc.
  void Flush();
  std::vector<Chunk> TakeChunks() { return std::move(chunks_); }

 private:
  // The space that the largest record needs, including an lz4 size field.
  static constexpr size_t kRoomBytes = kRecordBytesMax + sizeof(uint16_t);

  void MakeRoom();
  void Finish();
  void PutHead(RecordKind kind, size_t page);

  EncodeOptions options_;
  std::shared_ptr<ChunkPool> pool_;
  std::optional<PageCompressor> compressor_;
  const PageOps& ops_ = BestPageOps();
  ChunkBuffer data_;
  size_t capacity_ = 0;
  size_t at_ = 0;
  size_t pages_ = 0;
  size_t zero_run_at_ = 0;    // offset of the count in a trailing zero run, or 0
  size_t zero_run_next_ = 0;  // the page that would extend that run
  EncodingCounts counts_;
  std::vector<Chunk> chunks_;
};

}  // namespace mycelium
