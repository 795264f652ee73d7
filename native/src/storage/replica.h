// The interface through which a delegation reaches a local or remote replica.
#pragma once

#include <functional>

#include "storage/bytes.h"

namespace mycelium::storage {

// The largest read or write handled natively: twice what qemu-img sends. JavaScript gets the rest.
inline constexpr size_t kRequestBytesMax = 4 << 20;
// The bytes that one dirty mark covers: REGION_BYTES of packages/storage.
inline constexpr uint64_t kMarkBytes = 4 << 20;

// Returns true if a range is block-aligned and small enough to be handled natively.
inline bool IsOrdinaryRange(uint64_t offset, uint64_t length) {
  return length > 0 && length <= kRequestBytesMax && (offset | length) % kBlockBytes == 0 &&
         offset < uint64_t{1} << 62;
}

struct Order {
  enum Kind : uint32_t { kRead, kWrite, kFlush };
  // Called once, possibly from within `Ask`. A successful read passes its data.
  using Done = std::function<void(bool is_done, const Bytes&)>;

  Kind kind;
  // The id under which every replica has lent its disk image (see BorrowedImage).
  uint64_t loan;
  uint64_t offset;
  uint32_t length;
  Bytes bytes;
  Done done;
};

class Replica {
 public:
  virtual ~Replica() = default;
  // Submits a request. Overlapping ones take effect in order; a flush covers all earlier writes.
  virtual void Ask(Order order) = 0;
};

}  // namespace mycelium::storage
