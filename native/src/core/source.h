// The sending side of replicated memory. It tracks what receivers have (the shadow) and what has
// changed since. The shadow is every page's hash, plus copies of some pages for computing deltas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "core/chunk_pool.h"
#include "core/chunk_writer.h"
#include "core/failure.h"
#include "core/hole_log.h"
#include "core/memory.h"
#include "core/page_bitmap.h"
#include "core/page_cache.h"
#include "core/page_staging.h"
#include "core/tracker.h"

namespace mycelium {

// The source was used before Seed, or after a failure that requires another Seed.
class NotSeededError : public CodedFailure {
 public:
  NotSeededError() : CodedFailure("ERR_RAM_NOT_SEEDED", "the source must be seeded first") {}
};

// The result of Encode. Its chunks take an image from the old shadow to the new one.
struct Encoding {
  std::vector<Chunk> chunks;
  PageBitmap changed;
  EncodingCounts counts;
  uint64_t root;
};

// The result of EncodeShadow: at most one chunk of full pages, and the pages that are left.
struct ShadowEncoding {
  std::optional<Chunk> chunk;
  PageBitmap left;
  EncodingCounts counts;
};

// The result of Absorb.
struct Absorption {
  size_t found;
  PageBitmap changed;
};

// The number of page copies to keep: the larger of these two limits.
struct CopyBound {
  size_t pages = 8192;  // 32 MiB
  double part = 0.2;    // a fraction of the populated pages
};

// A Source is not thread-safe, but the memory may be written at any time. A page written during a
// call may be captured torn, and is then found again by the next capture.
//
// A logged hole is captured like a write of zeroes. It needs no copy and next to no bytes, so the
// counts of found and staged pages leave it out.
class Source {
 public:
  // `tracker` watches `memory`, and was made with `holes`. Throws SystemFailure, std::bad_alloc,
  // std::out_of_range.
  Source(std::shared_ptr<Memory> memory, std::shared_ptr<DirtyTracker> tracker,
         CopyBound copies = {}, HoleLog holes = {});

  // Arms the tracker, reads the memory into the shadow, and drops the staged pages. Returns the
  // number of populated pages. Throws SystemFailure, std::bad_alloc.
  size_t Seed();
  // Like Seed, but takes the page hashes instead of reading the memory. Nobody may have written to
  // it since they were computed, or write during the call. Also throws std::out_of_range.
  size_t SeedWith(std::span<const uint64_t> hashes);
  // Scans for dirty pages. Returns the number found and not yet copied. Throws NotSeededError,
  // SystemFailure.
  size_t Find();
  // Like Find, but returns the number of pages that are found or staged.
  size_t CountDirty();
  // Copies the found pages to the staging area, replacing earlier copies. Throws SystemFailure; the
  // next call then copies the remaining pages, so none is lost.
  void CopyFound();
  // Calls Find and CopyFound. Returns the number of pages found.
  size_t Capture();
  // Encodes the staged pages and updates the shadow. A page without a copy counts as changed.
  // Throws NotSeededError or std::out_of_range. After std::bad_alloc or SystemFailure, Seed is
  // needed.
  Encoding Encode(const EncodeOptions& options);
  // Does the work of Capture and Encode without staging pages or producing chunks.
  Absorption Absorb();
  // Pins pages before the captures of a checkpoint. From its Encode until the next, EncodeShadow
  // returns exactly the shadow's content of these pages and of the changed ones. Throws
  // NotSeededError, std::out_of_range, std::bad_alloc, SystemFailure.
  void Hold(const PageBitmap& pages);
  // Encodes one chunk of full pages. Unpinned pages may be read from memory. If one differs from
  // the shadow, it is reported as changed no later than the encoding of the next capture that
  // starts after this call. Throws NotSeededError, std::out_of_range, std::bad_alloc.
  ShadowEncoding EncodeShadow(PageBitmap pages, const EncodeOptions& options);
  // Frees the chunk buffers that were not needed since the last call. If few pages were encoded
  // since then, only the copies that have saved bytes in that time are kept. Returns the old
  // copies, or null, because freeing them can take long. Throws SystemFailure or std::bad_alloc,
  // and loses nothing.
  std::unique_ptr<PageCache> Trim();
  // Frees the staging area and the chunk buffers that are kept for the next large checkpoint.
  void FreeBuffers();

  uint64_t root() const { return root_; }
  size_t pages() const { return memory_->pages(); }
  size_t staged_pages() const { return staging_.slot_count(); }
  size_t copied_pages() const { return copies_.count(); }
  TrackerTier tier() const { return tracker_->tier(); }
  // The shadow's page hashes.
  std::span<const uint64_t> hashes() const { return hashes_; }
  // Returns the shadow's non-zero pages.
  PageBitmap ShadowPages() const;

 private:
  const uint8_t* Page(size_t page) const { return memory_->data() + page * kPageBytes; }
  void Require(const PageBitmap& pages) const;
  void Scan();
  void Arm();
  size_t Capacity() const;
  void SetHash(size_t page, uint64_t hash);
  // Returns true unless the file has a hole at the page. It never makes the kernel allocate.
  bool IsPopulated(size_t page, size_t& hole_end) const;
  // Like IsPopulated, and updates `populated_`.
  bool CheckPopulated(size_t page, size_t& hole_end);
  // False if the page is known to be a hole, or has been one since the last scan.
  bool MayRead(size_t page) const { return populated_.Test(page) && !holes_.Has(page); }
  bool SomePageWasPunched() const;
  template <typename Take>
  void TakeFound(Take take);
  bool AbsorbPage(size_t page, bool populated);
  bool EncodePage(size_t page, ChunkWriter& writer);
  void HoldPage(size_t page, const uint8_t* content);
  const uint8_t* Recall(size_t page, uint8_t* room);

  std::shared_ptr<Memory> memory_;
  std::shared_ptr<DirtyTracker> tracker_;
  HoleLog holes_;
  const PageOps& ops_ = BestPageOps();
  std::vector<uint64_t> hashes_;  // 0 for a zero page, which never has a copy
  uint64_t root_ = 0;
  CopyBound bound_;
  PageCache copies_;
  PageBitmap recent_;  // encoded since the last Trim
  PageBitmap useful_;  // of those, the ones whose copy has saved bytes
  std::optional<PageStaging> held_;
  bool holds_next_ = false;  // `held_` belongs to the next Encode, not the last
  PageStaging staging_;
  PageBitmap found_;      // found by scans and not yet copied
  PageBitmap logged_;     // taken from `holes_` by a scan that has not ended
  PageBitmap punched_;    // holes that scans have found, and that the shadow does not have yet
  PageBitmap populated_;  // known to have been populated: reading them allocates nothing
  size_t populated_count_ = 0;
  bool seeded_ = false;
  std::shared_ptr<ChunkPool> pool_ = std::make_shared<ChunkPool>();
};

}  // namespace mycelium
