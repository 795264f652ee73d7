// The sending side of a replicated memory: what receivers have (the shadow), what changed since.
// Of the shadow it has the hash of every page, and copies of some: those travel as differences.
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
#include "core/memory.h"
#include "core/page_bitmap.h"
#include "core/page_cache.h"
#include "core/page_staging.h"
#include "core/tracker.h"

namespace mycelium {

// Capture or encoding before Seed, or after a failure that only Seed can repair.
class NotSeededError : public CodedFailure {
 public:
  NotSeededError() : CodedFailure("ERR_RAM_NOT_SEEDED", "the source must be seeded first") {}
};

// What one Encode made. All chunks together bring an image from the old shadow to the new one.
struct Encoding {
  std::vector<Chunk> chunks;
  PageBitmap changed;
  EncodingCounts counts;
  uint64_t root;
};

// At most one chunk of complete pages, and the pages that are left.
struct ShadowEncoding {
  std::optional<Chunk> chunk;
  PageBitmap left;
  EncodingCounts counts;
};

// What one Absorb found.
struct Absorption {
  size_t found;
  PageBitmap changed;
};

// Of how many pages copies are kept: the larger of the two.
struct CopyBound {
  size_t pages = 8192;  // 32 MiB
  double part = 0.2;    // of the pages that are populated
};

// Not for two threads at once. The memory may be written all the while; what it is written during
// a call may reach this capture torn, but is then found by the next.
class Source {
 public:
  // `tracker` watches `memory`. Throws SystemFailure, std::bad_alloc, std::out_of_range.
  Source(std::shared_ptr<Memory> memory, std::shared_ptr<DirtyTracker> tracker,
         CopyBound copies = {});

  // Arms the tracker and makes the shadow what the memory holds; drops what was staged. Returns
  // the number of populated pages. Throws SystemFailure, std::bad_alloc.
  size_t Seed();
  // Scans. Returns the number of pages that were found and are not copied yet. Throws
  // NotSeededError, SystemFailure.
  size_t Find();
  // Copies the pages found to the staging area, over what it had of them. Throws SystemFailure; no
  // page found is ever lost: what could not be copied is copied by the next call.
  void CopyFound();
  // Both. Returns the number of pages found.
  size_t Capture();
  // A page of which there is no copy counts as changed. Throws NotSeededError, std::out_of_range,
  // and std::bad_alloc or SystemFailure, after which Seed is needed.
  Encoding Encode(const EncodeOptions& options);
  // As Capture and Encode, without chunks, and without memory for the pages on their way.
  Absorption Absorb();
  // Before the captures of an epoch: from its Encode until the next, EncodeShadow gives exactly
  // what the shadow has of these pages and of those that changed. Throws NotSeededError,
  // std::out_of_range, std::bad_alloc, SystemFailure.
  void Hold(const PageBitmap& pages);
  // Other pages it may take from the memory. If that has something else than the shadow, the page
  // is among the changed ones, at the latest when a capture that begins after this call is encoded.
  // Throws NotSeededError, std::out_of_range, std::bad_alloc.
  ShadowEncoding EncodeShadow(PageBitmap pages, const EncodeOptions& options);

  uint64_t root() const { return root_; }
  size_t pages() const { return memory_->pages(); }
  size_t staged_pages() const { return staging_.count(); }
  size_t copied_pages() const { return copies_.count(); }
  TrackerTier tier() const { return tracker_->tier(); }
  // One hash per page of the shadow.
  std::span<const uint64_t> hashes() const { return hashes_; }
  // Pages of the shadow that are not zero.
  PageBitmap ShadowPages() const;

 private:
  const uint8_t* Page(size_t page) const { return memory_->data() + page * kPageBytes; }
  void Require(const PageBitmap& pages) const;
  size_t Capacity() const;
  void SetHash(size_t page, uint64_t hash);
  // Whether the page may hold something, as far as the file knows. Never makes the kernel allocate.
  bool IsPopulated(size_t page, size_t& hole_end) const;
  bool SomePageWasPunched() const;
  template <typename Take>
  void TakeFound(Take take);
  bool AbsorbPage(size_t page, bool populated);
  bool EncodePage(size_t page, ChunkWriter& writer);
  void HoldPage(size_t page, const uint8_t* content);
  const uint8_t* Recall(size_t page, uint8_t* room);

  std::shared_ptr<Memory> memory_;
  std::shared_ptr<DirtyTracker> tracker_;
  const PageOps& ops_ = BestPageOps();
  std::vector<uint64_t> hashes_;  // 0: a page of zeroes, of which there is never a copy
  uint64_t root_ = 0;
  CopyBound bound_;
  PageCache copies_;
  std::optional<PageStaging> held_;
  bool holds_next_ = false;  // `held_` is for the next Encode, and not of the last
  PageStaging staging_;
  PageBitmap found_;      // by scans, not yet copied
  PageBitmap populated_;  // known to have been populated: reading them allocates nothing
  size_t populated_count_ = 0;
  bool seeded_ = false;
  std::shared_ptr<ChunkPool> pool_ = std::make_shared<ChunkPool>();
  size_t encodings_ = 0;
};

}  // namespace mycelium
