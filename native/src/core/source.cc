#include "core/source.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bitset>
#include <cerrno>
#include <cstring>
#include <stdexcept>
#include <utility>

#include "core/page_hash.h"

namespace mycelium {

namespace {

// Buffers for chunks that so many epochs had no use for are given back.
constexpr size_t kEncodingsPerTrim = 16;

// 2 MiB, a huge page of x86-64 and of arm64 with pages of 4 KiB. Where huge pages are larger, the
// kernel takes ordinary ones.
constexpr size_t kBlockPages = 512;

// st_blocks counts in these, whatever the block size of the file system (stat(2)).
constexpr size_t kStatBlockBytes = 512;

}  // namespace

Source::Source(std::shared_ptr<Memory> memory, std::shared_ptr<DirtyTracker> tracker)
    : memory_(std::move(memory)),
      tracker_(std::move(tracker)),
      shadow_(memory_->bytes()),
      hashes_(memory_->pages()),
      staging_(memory_->pages()),
      found_(memory_->pages()),
      populated_(memory_->pages()),
      zeroed_(memory_->pages()) {}

void Source::SetHash(size_t page, uint64_t hash) {
  if (hash == 0 && hashes_[page] != 0) zeroed_.Set(page);
  root_ += hash - hashes_[page];
  hashes_[page] = hash;
}

void Source::GiveBackZeroPages() {
  size_t first = 0;
  size_t end = 0;
  zeroed_.ForEach([&](size_t page) {
    if (hashes_[page] != 0) return;  // it has come to hold something again
    if (page != end) {
      shadow_.GiveBack(first * kPageBytes, (end - first) * kPageBytes);
      first = page;
    }
    end = page + 1;
  });
  shadow_.GiveBack(first * kPageBytes, (end - first) * kPageBytes);
  zeroed_.ClearAll();
}

// In huge pages where that wastes less than half: a fault for each page took 0.09 s of the 0.13 s
// of processor time for 192 MiB.
void Source::SeedBlock(size_t first, size_t end, const PageBitmap& populated) {
  std::bitset<kBlockPages> holding;
  const auto content = [&](size_t page) { return memory_->data() + page * kPageBytes; };
  for (size_t page = first; page < end; ++page) {
    holding[page - first] = populated.Test(page) && !ops_.is_zero(content(page));
  }
  if (holding.count() * 2 >= kBlockPages) {
    shadow_.PreferHuge(first * kPageBytes, (end - first) * kPageBytes);
  }
  for (size_t page = first; page < end; ++page) {
    if (!holding[page - first]) {
      SetHash(page, 0);
      tracker_->Taken(page, nullptr);
      continue;
    }
    std::memcpy(Shadow(page), content(page), kPageBytes);
    tracker_->Taken(page, Shadow(page));
    // The hash is that of the copy: the page may be written meanwhile.
    SetHash(page, HashPage(Shadow(page), page));
  }
}

size_t Source::Seed() {
  seeded_ = false;
  staging_.Clear();
  tracker_->Scan(found_);  // what it finds is copied with everything else
  found_.ClearAll();
  PageBitmap populated(pages());
  memory_->PopulatedPages(populated);
  for (size_t first = 0; first < pages(); first += kBlockPages) {
    SeedBlock(first, std::min(first + kBlockPages, pages()), populated);
  }
  GiveBackZeroPages();
  populated_ = std::move(populated);
  populated_count_ = populated_.Count();
  seeded_ = true;
  return populated_count_;
}

size_t Source::Capture() {
  if (!seeded_) throw NotSeededError();
  tracker_->Scan(found_);
  const size_t count = found_.Count();
  if (count > 0) CopyToStaging();
  return count;
}

bool Source::IsPopulated(size_t page, size_t& hole_end) const {
  if (page < hole_end) return false;
  const off_t at = static_cast<off_t>(page * kPageBytes);
  const off_t data = lseek(memory_->fd(), at, SEEK_DATA);
  if (data < 0) {
    // ENXIO: a hole up to the end. Anything else: the file system does not tell, so read the page.
    if (errno == ENXIO) hole_end = pages();
    return errno != ENXIO;
  }
  if (data == at) return true;
  hole_end = static_cast<size_t>(data) / kPageBytes;
  return page >= hole_end;
}

// Fewer pages than were known: holes were punched. What was punched while as much was populated
// goes unseen; such pages are read, which gives zeroes as it should, and costs their memory again.
bool Source::SomePageWasPunched() const {
  struct stat status;
  if (fstat(memory_->fd(), &status) != 0) return true;
  return static_cast<size_t>(status.st_blocks) < populated_count_ * (kPageBytes / kStatBlockBytes);
}

// Reading a hole through the mapping would make the kernel allocate it: 4 KiB for nothing. Asking
// the file costs a system call a page, which is too much for each page of each capture; so the
// file is asked for pages not seen before, and for all pages once holes have been punched.
void Source::CopyToStaging() {
  const bool ask_for_all = SomePageWasPunched();
  size_t hole_end = 0;
  found_.ForEach([&](size_t page) {
    const bool known = populated_.Test(page);
    bool populated = known;
    if (!known || ask_for_all) {
      populated = IsPopulated(page, hole_end);
      if (populated && !known) {
        populated_.Set(page);
        ++populated_count_;
      } else if (!populated && known) {
        populated_.Clear(page);
        --populated_count_;
      }
    }
    PageStaging::Slot slot = staging_.SlotOf(page);
    if (!populated) {
      if (!staging_.Has(page) || slot != PageStaging::kZeroSlot) {
        staging_.Assign(page, PageStaging::kZeroSlot);
      }
      tracker_->Taken(page, nullptr);
    } else {
      const bool is_new = slot == PageStaging::kZeroSlot;
      if (is_new) slot = staging_.Take();
      std::memcpy(staging_.Room(slot), memory_->data() + page * kPageBytes, kPageBytes);
      tracker_->Taken(page, staging_.Room(slot));
      if (is_new) staging_.Assign(page, slot);
    }
    found_.Clear(page);
  });
}

void Source::EncodePage(size_t page, ChunkWriter& writer, PageBitmap& changed) {
  const PageStaging::Slot slot = staging_.SlotOf(page);
  const uint8_t* const content = staging_.Data(slot);
  const bool was_zero = hashes_[page] == 0;
  uint8_t* const shadow = Shadow(page);
  if (slot == PageStaging::kZeroSlot || ops_.is_zero(content)) {
    if (was_zero) {
      ++writer.counts().equal;
      return;
    }
    writer.AddZero(page);
    SetHash(page, 0);
    changed.Set(page);
    return;
  }
  const uint8_t* body = nullptr;
  const RecordKind kind = writer.AddChanged(page, content, was_zero ? kZeroPage : shadow, body);
  if (kind == RecordKind::kZero) return;
  if (kind == RecordKind::kWords && !was_zero) {
    ApplyDifference(body, shadow);
  } else {
    std::memcpy(shadow, content, kPageBytes);
  }
  SetHash(page, HashNonZeroPage(content, page));
  changed.Set(page);
}

Encoding Source::Encode(const EncodeOptions& options) {
  if (!seeded_) throw NotSeededError();
  ChunkWriter writer(options, pool_);
  PageBitmap changed(pages());
  if (++encodings_ % kEncodingsPerTrim == 0) pool_->Trim();
  seeded_ = false;  // the shadow moves on while chunks can still be lost for lack of memory
  staging_.pages().ForEach([&](size_t page) { EncodePage(page, writer, changed); });
  writer.Flush();
  GiveBackZeroPages();
  Encoding encoding{writer.TakeChunks(), std::move(changed), writer.counts(), root_};
  staging_.Clear();
  seeded_ = true;
  return encoding;
}

ShadowEncoding Source::EncodeShadow(PageBitmap pages, const EncodeOptions& options) const {
  if (!seeded_) throw NotSeededError();
  if (pages.pages() != this->pages())
    throw std::out_of_range("pages must be a set of this memory's pages");
  ChunkWriter writer(options, pool_);
  PageBitmap left = pages;
  const auto words = pages.words();
  for (size_t index = 0; index < words.size() && !writer.IsFull(); ++index) {
    for (uint64_t word = words[index]; word != 0 && !writer.IsFull(); word &= word - 1) {
      const size_t page = index * 64 + static_cast<size_t>(std::countr_zero(word));
      if (hashes_[page] == 0) {
        writer.AddZero(page);
      } else {
        writer.AddComplete(page, Shadow(page));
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
