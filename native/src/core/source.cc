#include "core/source.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <stdexcept>
#include <utility>

#include "core/page_hash.h"

namespace mycelium {

namespace {

// The unit of st_blocks, whatever the file system's block size (stat(2)).
constexpr size_t kStatBlockBytes = 512;
// Trim moves less than this multiple of `CopyBound::pages`, because it delays the next capture.
constexpr size_t kMovedBounds = 4;

}  // namespace

Source::Source(std::shared_ptr<Memory> memory, std::shared_ptr<DirtyTracker> tracker,
               CopyBound copies, HoleLog holes)
    : memory_(std::move(memory)),
      tracker_(std::move(tracker)),
      holes_(std::move(holes)),
      hashes_(memory_->pages()),
      bound_(copies),
      copies_(memory_->pages()),
      recent_(memory_->pages()),
      useful_(memory_->pages()),
      staging_(memory_->pages()),
      found_(memory_->pages()),
      logged_(memory_->pages()),
      punched_(memory_->pages()),
      populated_(memory_->pages()) {}

void Source::Require(const PageBitmap& pages) const {
  if (!seeded_) throw NotSeededError();
  if (pages.pages() != this->pages()) {
    throw std::out_of_range("pages must be a set of this memory's pages");
  }
}

size_t Source::Capacity() const {
  const auto part = static_cast<size_t>(bound_.part * static_cast<double>(populated_count_));
  return std::max(bound_.pages, part);
}

void Source::SetHash(size_t page, uint64_t hash) {
  if (hash == 0) copies_.Forget(page);
  root_ += hash - hashes_[page];
  hashes_[page] = hash;
}

// Reads a page into the shadow, and returns whether it may have changed. It may never be written
// again, so a copy is kept only while the cache is below its minimum size.
bool Source::AbsorbPage(size_t page, bool populated) {
  // Hash a copy, because the page may be written concurrently.
  alignas(64) uint8_t content[kPageBytes];
  if (populated) std::memcpy(content, Page(page), kPageBytes);
  tracker_->Taken(page, populated ? content : nullptr);
  const uint64_t before = hashes_[page];
  SetHash(page, populated ? HashPage(content, page) : 0);
  if (hashes_[page] == 0) return before != 0;
  uint8_t* copy = copies_.Find(page);
  if (copy != nullptr && ops_.equal(copy, content)) return false;
  if (copy == nullptr && copies_.count() < bound_.pages) copy = copies_.Admit(page, bound_.pages);
  if (copy != nullptr) std::memcpy(copy, content, kPageBytes);
  return true;
}

// The writer may have used a punched page again, while it had no protection. So each one is first
// protected, and only then looked at: an earlier write has populated it, and a later scan finds a
// later one.
void Source::Scan() {
  holes_.Take(logged_);
  logged_.ForEachRun([&](size_t first, size_t end) { tracker_->Protect(first, end); });
  tracker_->Scan(found_);
  size_t hole_end = 0;
  logged_.ForEach([&](size_t page) {
    logged_.Clear(page);
    if (CheckPopulated(page, hole_end)) return found_.Set(page);
    found_.Clear(page);
    tracker_->Taken(page, nullptr);
    if (hashes_[page] != 0 || staging_.Has(page)) punched_.Set(page);
  });
}

// Starts the tracking anew, and finds the populated pages.
void Source::Arm() {
  seeded_ = false;
  staging_.Clear();
  held_.reset();
  Scan();  // the caller sets the shadow of all pages anyway
  found_.ClearAll();
  punched_.ClearAll();
  populated_.ClearAll();
  memory_->PopulatedPages(populated_);
  populated_count_ = populated_.Count();
}

size_t Source::Seed() {
  Arm();
  for (size_t page = 0; page < pages(); ++page) AbsorbPage(page, MayRead(page));
  seeded_ = true;
  return populated_count_;
}

size_t Source::SeedWith(std::span<const uint64_t> hashes) {
  if (hashes.size() != pages()) throw std::out_of_range("hashes must have one for each page");
  Arm();
  for (size_t page = 0; page < pages(); ++page) {
    copies_.Forget(page);
    SetHash(page, hashes[page]);
  }
  seeded_ = true;
  return populated_count_;
}

size_t Source::Find() {
  if (!seeded_) throw NotSeededError();
  Scan();
  return found_.Count();
}

size_t Source::CountDirty() {
  Find();
  size_t count = staged_pages();
  found_.ForEach([&](size_t page) { count += staging_.SlotOf(page) == PageStaging::kZeroSlot; });
  return count;
}

size_t Source::Capture() {
  const size_t count = Find();
  CopyFound();
  return count;
}

bool Source::IsPopulated(size_t page, size_t& hole_end) const {
  if (page < hole_end) return false;
  const off_t at = static_cast<off_t>(page * kPageBytes);
  const off_t data = lseek(memory_->fd(), at, SEEK_DATA);
  if (data < 0) {
    // ENXIO means a hole up to the end. After any other error, assume that the page has data.
    if (errno == ENXIO) hole_end = pages();
    return errno != ENXIO;
  }
  if (data == at) return true;
  hole_end = static_cast<size_t>(data) / kPageBytes;
  return page >= hole_end;
}

bool Source::CheckPopulated(size_t page, size_t& hole_end) {
  const bool populated = IsPopulated(page, hole_end);
  if (populated && !populated_.Test(page)) {
    populated_.Set(page);
    ++populated_count_;
  } else if (!populated && populated_.Test(page)) {
    populated_.Clear(page);
    --populated_count_;
  }
  return populated;
}

// Detects holes that are not logged by a drop in the file's allocated size. Those that are offset
// by new pages go unnoticed. Reading them correctly gives zeroes, but allocates them again.
bool Source::SomePageWasPunched() const {
  struct stat status;
  if (fstat(memory_->fd(), &status) != 0) return true;
  return static_cast<size_t>(status.st_blocks) < populated_count_ * (kPageBytes / kStatBlockBytes);
}

// Calls `take` for each found page, saying whether it is populated. Reading a hole through the
// mapping would allocate it, but an lseek per page is too slow for every capture. So only unknown
// pages are checked, or all of them once holes have been punched.
template <typename Take>
void Source::TakeFound(Take take) {
  const bool ask_for_all = SomePageWasPunched();
  punched_.ForEach([&](size_t page) {
    found_.Set(page);
    punched_.Clear(page);
  });
  size_t hole_end = 0;
  found_.ForEach([&](size_t page) {
    take(page, (MayRead(page) && !ask_for_all) || CheckPopulated(page, hole_end));
    found_.Clear(page);
  });
}

void Source::CopyFound() {
  TakeFound([&](size_t page, bool populated) {
    PageStaging::Slot slot = staging_.SlotOf(page);
    if (!populated) {
      if (!staging_.Has(page) || slot != PageStaging::kZeroSlot) {
        staging_.Assign(page, PageStaging::kZeroSlot);
      }
      tracker_->Taken(page, nullptr);
      return;
    }
    const bool is_new = slot == PageStaging::kZeroSlot;
    if (is_new) slot = staging_.Take();
    std::memcpy(staging_.Room(slot), Page(page), kPageBytes);
    tracker_->Taken(page, staging_.Room(slot));
    if (is_new) staging_.Assign(page, slot);
  });
}

Absorption Source::Absorb() {
  Absorption absorption{Find(), PageBitmap(pages())};
  seeded_ = false;  // a failure below would lose changes, so it must force a new Seed
  staging_.pages().ForEach([&](size_t page) { found_.Set(page); });
  staging_.Clear();
  held_.reset();
  TakeFound([&](size_t page, bool populated) {
    if (AbsorbPage(page, populated)) absorption.changed.Set(page);
  });
  seeded_ = true;
  return absorption;
}

// Encodes a staged page, and returns whether it may have changed. Equal hashes prove nothing,
// because the writer could craft a collision.
bool Source::EncodePage(size_t page, ChunkWriter& writer) {
  const PageStaging::Slot slot = staging_.SlotOf(page);
  const uint8_t* const content = staging_.Data(slot);
  const bool was_zero = hashes_[page] == 0;
  if (slot == PageStaging::kZeroSlot || ops_.is_zero(content)) {
    if (was_zero) {
      ++writer.counts().equal;
      return false;
    }
    writer.AddZero(page);
    SetHash(page, 0);
    return true;
  }
  if (held_.has_value()) HoldPage(page, content);
  uint8_t* copy = copies_.Find(page);
  const uint8_t* body = nullptr;
  if (copy == nullptr && !was_zero) {
    writer.AddComplete(page, content);
  } else if (writer.AddChanged(page, content, was_zero ? kZeroPage : copy, body) ==
             RecordKind::kZero) {
    useful_.Set(page);
    return false;
  }
  SetHash(page, HashNonZeroPage(content, page));
  if (copy != nullptr && body != nullptr) {
    useful_.Set(page);
    ApplyDifference(body, copy);
    return true;
  }
  if (copy == nullptr) copy = copies_.Admit(page, Capacity());
  if (copy != nullptr) std::memcpy(copy, content, kPageBytes);
  return true;
}

Encoding Source::Encode(const EncodeOptions& options) {
  if (!seeded_) throw NotSeededError();
  ChunkWriter writer(options, pool_);
  PageBitmap changed(pages());
  if (!std::exchange(holds_next_, false)) held_.reset();
  seeded_ = false;  // a failure below would lose chunks, so it must force a new Seed
  staging_.pages().ForEach([&](size_t page) {
    recent_.Set(page);
    if (EncodePage(page, writer)) changed.Set(page);
  });
  writer.Flush();
  Encoding encoding{writer.TakeChunks(), std::move(changed), writer.counts(), root_};
  staging_.Clear();
  seeded_ = true;
  return encoding;
}

std::unique_ptr<PageCache> Source::Trim() {
  pool_->Trim();
  const size_t written = std::exchange(recent_, PageBitmap(pages())).Count();
  const PageBitmap useful = std::exchange(useful_, PageBitmap(pages()));
  if (written >= kMovedBounds * bound_.pages) return nullptr;
  const size_t count = useful.Count();
  // Moving the copies must free a quarter of them, or half if there are many to move.
  const size_t quarters_kept = count < bound_.pages ? 3 : 2;
  if (4 * count >= quarters_kept * copies_.count()) return nullptr;
  auto other = std::make_unique<PageCache>(pages());
  useful.ForEach([&](size_t page) {
    const uint8_t* const copy = copies_.Find(page);
    if (copy != nullptr) std::memcpy(other->Admit(page, count), copy, kPageBytes);
  });
  std::swap(copies_, *other);
  return other;
}

void Source::FreeBuffers() {
  staging_.Shrink();
  pool_->Clear();
}

void Source::HoldPage(size_t page, const uint8_t* content) {
  const PageStaging::Slot slot = held_->Take();
  std::memcpy(held_->Room(slot), content, kPageBytes);
  held_->Assign(page, slot);
}

// A page read from memory that differs from the shadow is captured again, and Encode then pins it.
void Source::Hold(const PageBitmap& pages) {
  Require(pages);
  held_.emplace(this->pages());
  holds_next_ = true;
  alignas(64) uint8_t room[kPageBytes];
  pages.ForEach([&](size_t page) {
    if (hashes_[page] != 0) HoldPage(page, Recall(page, room));
  });
}

// Returns the best available content of a non-zero page. Without a copy, any write marks it as
// changed. But a tracker that compares content misses a reverted write, so that is checked here.
const uint8_t* Source::Recall(size_t page, uint8_t* room) {
  if (const uint8_t* const copy = copies_.Find(page)) return copy;
  if (held_.has_value() && held_->Has(page)) return held_->Data(held_->SlotOf(page));
  if (!MayRead(page)) return kZeroPage;
  if (!ComparesContent(tier())) return Page(page);
  std::memcpy(room, Page(page), kPageBytes);
  if (HashPage(room, page) != hashes_[page]) found_.Set(page);
  return room;
}

ShadowEncoding Source::EncodeShadow(PageBitmap pages, const EncodeOptions& options) {
  Require(pages);
  ChunkWriter writer(options, pool_);
  PageBitmap left = pages;
  alignas(64) uint8_t room[kPageBytes];
  const auto words = pages.words();
  for (size_t index = 0; index < words.size() && !writer.IsFull(); ++index) {
    for (uint64_t word = words[index]; word != 0 && !writer.IsFull(); word &= word - 1) {
      const size_t page = index * 64 + static_cast<size_t>(std::countr_zero(word));
      const uint8_t* content = hashes_[page] == 0 ? kZeroPage : Recall(page, room);
      if (content == kZeroPage || ops_.is_zero(content)) {
        writer.AddZero(page);
      } else {
        // A compressor must not see its input change.
        if (options.lz4 && content == Page(page)) {
          content = static_cast<const uint8_t*>(std::memcpy(room, content, kPageBytes));
        }
        writer.AddComplete(page, content);
      }
      left.Clear(page);
    }
  }
  writer.Flush();
  std::vector<Chunk> chunks = writer.TakeChunks();
  std::optional<Chunk> chunk;
  if (!chunks.empty()) chunk = std::move(chunks.front());
  return {std::move(chunk), std::move(left), writer.counts()};
}

PageBitmap Source::ShadowPages() const {
  PageBitmap out(hashes_.size());
  for (size_t page = 0; page < hashes_.size(); ++page) {
    if (hashes_[page] != 0) out.Set(page);
  }
  return out;
}

}  // namespace mycelium
