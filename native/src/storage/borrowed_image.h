// A replica's disk image while JavaScript has lent it to the native thread. It reads only where
// JavaScript has granted the checksums, and writes only where both kinds of dirty marks are on
// disk and no snapshot needs the old data, so it touches no other file. After the first error, it
// rejects all requests.
#pragma once

#include <bitset>
#include <list>
#include <span>
#include <string>
#include <unordered_map>

#include "storage/loop.h"
#include "storage/replica.h"

namespace mycelium::storage {

// The number of block checksums in one page: REGION_BLOCKS of packages/volume.
inline constexpr size_t kPageBlocks = 1023;

class BorrowedImage : public Actor, public Replica {
 public:
  // The kinds of grants. A grant is requested as (page, mark or block) * `kWants` + kind.
  enum Want : uint32_t { kToRead, kToWrite, kMark, kSave, kWants };
  using Page = std::array<uint32_t, kPageBlocks>;

  BorrowedImage(Loop& loop, UniqueFd image, uint64_t size_bytes, std::string copy);

  // The name of the replica. Only lanes for that replica may use this image.
  const std::string& copy() const { return copy_; }

  void Ask(Order order) override;
  // Returns the newly needed grants. JavaScript is notified of them, and when it `is_over`.
  std::vector<uint32_t> TakeWants() { return std::exchange(wants_, {}); }
  // Returns blocks for which small writes need `kSave`, and which `TakeWants` leaves out. Their
  // verified content is copied to `target`, so it returns only as many as fit. After it has
  // returned some, JavaScript must call it again, because it is not notified of the next ones.
  std::vector<uint32_t> TakeOld(std::span<uint8_t> target);
  // Grants a request. `sums` are the page's checksums, and are empty for a mark or a block.
  // `unsaved` are the blocks of a page to write, for each of which `kSave` must be granted too.
  void Grant(uint32_t want, std::span<const uint32_t> sums, std::span<const uint32_t> unsaved = {});
  void Close() override;

  // True once the kernel has finished with the image, so the checksum pages are final.
  bool is_over() const {
    return is_closed_ && running_.empty() && !is_flushing_ && !is_writing_back_;
  }
  bool has_flush_failed() const { return has_flush_failed_; }
  const std::unordered_map<uint32_t, Page>& pages() const { return pages_; }

 private:
  struct Job : Order {
    uint64_t number;
  };

  void Run() override;
  // Returns true if the request has all its grants, and asks for any that are missing.
  bool IsGranted(const Order& order);
  bool IsUnsaved(uint64_t block) const;
  bool MustWait(const Order& order) const;
  void ReadOld(uint32_t block);
  void Start(std::list<Job>::iterator job);
  bool Settle(const Job& job, int result);
  void WriteBack(const Job& job);
  void Flush();

  const UniqueFd image_;
  const uint64_t size_bytes_;
  const std::string copy_;
  std::unordered_map<uint32_t, Page> pages_;
  // The requested grants, and whether each has been given. A given `kSave` is removed.
  std::unordered_map<uint32_t, bool> asked_;
  // The blocks of each page whose old data a snapshot still needs.
  std::unordered_map<uint64_t, std::bitset<kPageBlocks>> unsaved_;
  std::vector<uint32_t> wants_;
  // The blocks for `TakeOld`: those whose read has not started, and those that have been read.
  std::deque<uint32_t> unread_;
  std::deque<std::pair<uint32_t, Bytes>> old_;
  bool is_saving_ = false;
  std::list<Job> waiting_;
  std::list<Job> running_;
  // The flushes whose preceding requests have all been started.
  std::list<Job> flushes_;
  uint64_t last_ = 0;
  // The latest run of adjacent writes whose writeback has not been started.
  uint64_t run_start_ = 0;
  uint64_t run_end_ = 0;
  bool is_writing_back_ = false;
  bool is_flushing_ = false;
  bool has_flush_failed_ = false;
  bool is_closed_ = false;
};

}  // namespace mycelium::storage
