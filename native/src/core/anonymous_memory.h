// A private, zero-filled mapping that uses no memory until it is written.
#pragma once

#include <cstddef>
#include <cstdint>

namespace mycelium {

class AnonymousMemory {
 public:
  AnonymousMemory() = default;
  // `bytes` > 0. Throws SystemFailure.
  explicit AnonymousMemory(size_t bytes);
  AnonymousMemory(AnonymousMemory&& other) noexcept;
  AnonymousMemory& operator=(AnonymousMemory&& other) noexcept;
  ~AnonymousMemory();

  uint8_t* data() const { return data_; }
  size_t bytes() const { return bytes_; }

  // Requests huge pages and allocates the memory now instead of on first write. It is only a hint.
  void Populate();
  // Requests huge pages for a range of which at least half will be written. It is only a hint.
  void PreferHuge(size_t offset, size_t bytes);
  // Releases the memory of a range if that is worth a system call. The content is undefined
  // afterwards, unless this returns true: then it is zero.
  bool GiveBack(size_t offset, size_t bytes);
  // Zeroes a range, by releasing or overwriting it.
  void Zero(size_t offset, size_t bytes);

 private:
  uint8_t* data_ = nullptr;
  size_t bytes_ = 0;
};

}  // namespace mycelium
