// A shared mapping of a memory file: a Node program's region, a guest's RAM or a standby's image.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

#include "core/page_bitmap.h"

namespace mycelium {

class Memory {
 public:
  // Creates a memfd (close-on-exec, with its size sealed) and maps it read-write. `bytes` must be a
  // positive multiple of the machine's page size. Throws std::invalid_argument, std::system_error.
  static std::shared_ptr<Memory> Create(size_t bytes, const std::string& name);
  // Duplicates `fd` and maps its first `bytes`; refuses a file that is shorter.
  static std::shared_ptr<Memory> Adopt(int fd, size_t bytes, bool writable);

  Memory(const Memory&) = delete;
  Memory& operator=(const Memory&) = delete;
  ~Memory();

  uint8_t* data() const { return data_; }
  size_t bytes() const { return bytes_; }
  size_t pages() const { return bytes_ / kPageBytes; }
  int fd() const { return fd_; }
  bool writable() const { return writable_; }

  // Adds the pages that may be non-zero (SEEK_DATA) to `out`. Reading any other page through the
  // mapping would allocate it.
  void PopulatedPages(PageBitmap& out) const;

 private:
  Memory(uint8_t* data, size_t bytes, int fd, bool writable)
      : data_(data), bytes_(bytes), fd_(fd), writable_(writable) {}

  uint8_t* data_;
  size_t bytes_;
  int fd_;
  bool writable_;
};

}  // namespace mycelium
