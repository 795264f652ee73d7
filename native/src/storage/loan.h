// The image of a copy while JavaScript has lent it. It is read only where sums were granted, and
// written only where the disk has both kinds of marks: no other file is touched here. After the
// first thing that goes wrong, all orders are refused.
#pragma once

#include <list>
#include <span>
#include <string>
#include <unordered_map>

#include "storage/keeper.h"
#include "storage/loop.h"

namespace mycelium::storage {

// REGION_BLOCKS of packages/volume: the sums in a page.
inline constexpr size_t kPageBlocks = 1023;

class Loan : public Actor, public Keeper {
 public:
  // What it waits for is told as the number of a page or mark, times `kWants`, plus one of these.
  enum Want : uint32_t { kToRead, kToWrite, kMark, kWants };
  using Page = std::array<uint32_t, kPageBlocks>;

  Loan(Loop& loop, UniqueFd image, uint64_t size_bytes, std::string copy);

  // Only lanes for the copy of this name reach it.
  const std::string& copy() const { return copy_; }

  void Ask(Order order) override;
  // Tells when it has wants, and when it `is_over`.
  std::vector<uint32_t> TakeWants() { return std::exchange(wants_, {}); }
  // `sums`: of a page, else none.
  void Grant(uint32_t want, std::span<const uint32_t> sums);
  void Close() override;

  // The kernel does nothing to the image any more, and the pages are final.
  bool is_over() const { return is_closed_ && running_.empty() && !is_flushing_; }
  bool has_flush_failed() const { return has_flush_failed_; }
  const std::unordered_map<uint32_t, Page>& pages() const { return pages_; }

 private:
  struct Job : Order {
    uint64_t number;
  };

  void Run() override;
  // Asks for what is missing.
  bool IsGranted(const Order& order);
  bool MustWait(const Order& order) const;
  void Start(std::list<Job>::iterator job);
  bool Settle(const Job& job, int result);
  void Flush();

  const UniqueFd image_;
  const uint64_t size_bytes_;
  const std::string copy_;
  std::unordered_map<uint32_t, Page> pages_;
  // Whether each has been granted.
  std::unordered_map<uint32_t, bool> asked_;
  std::vector<uint32_t> wants_;
  std::list<Job> waiting_;
  std::list<Job> running_;
  // All before them has been started.
  std::list<Job> flushes_;
  uint64_t last_ = 0;
  bool is_flushing_ = false;
  bool has_flush_failed_ = false;
  bool is_closed_ = false;
};

}  // namespace mycelium::storage
