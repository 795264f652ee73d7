// A copy as a mandate sees it, here or on another node.
#pragma once

#include <functional>

#include "storage/bytes.h"

namespace mycelium::storage {

// Of a read or write: twice what qemu-img sends. Longer ones are left to JavaScript.
inline constexpr size_t kRequestBytesMax = 4 << 20;
// REGION_BYTES of packages/storage: what one mark stands for.
inline constexpr uint64_t kMarkBytes = 4 << 20;

// Whole blocks, and not too many.
inline bool IsOrdinaryRange(uint64_t offset, uint64_t length) {
  return length > 0 && length <= kRequestBytesMax && (offset | length) % kBlockBytes == 0 &&
         offset < uint64_t{1} << 62;
}

struct Order {
  enum Kind : uint32_t { kRead, kWrite, kFlush };
  // Once, perhaps from within `Ask`. With the bytes of a read that is done.
  using Done = std::function<void(bool is_done, const Bytes&)>;

  Kind kind;
  // The name under which each copy has lent its disk.
  uint64_t loan;
  uint64_t offset;
  uint32_t length;
  Bytes bytes;
  Done done;
};

class Keeper {
 public:
  virtual ~Keeper() = default;
  // Orders that overlap take effect in turn; a flush covers all earlier writes.
  virtual void Ask(Order order) = 0;
};

}  // namespace mycelium::storage
