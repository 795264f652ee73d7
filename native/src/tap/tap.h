// A Linux TAP interface. This process reads the frames that the kernel sends to it, and vice versa.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/unique_fd.h"

namespace mycelium {

struct TapInit {
  // The interface name, of at most 15 characters. `%d` becomes the first free number.
  std::string name;
  int mtu;
  // This machine's IPv4 address on the interface, such as 10.0.0.1, or empty for none.
  std::string address;
  int prefix_length;
};

// Frames travel in batches, each after a 4-byte big-endian length. Offloads are off, so the kernel
// completes checksums and segmentation first. One thread may receive while another sends.
class Tap {
 public:
  // Creates the interface in the calling thread's network namespace and brings it up. It is removed
  // with this object. Throws SystemFailure.
  explicit Tap(const TapInit& init);

  const std::string& name() const { return name_; }

  // Sends all frames of a batch; returns how many the kernel took. Throws std::invalid_argument if
  // the batch ends in the middle of a frame.
  size_t Send(std::span<const uint8_t> batch);

  // Waits for frames and puts them into `batch`. Returns false after Stop. Throws SystemFailure.
  bool Receive(std::vector<uint8_t>* batch);

  // Makes current and future calls of Receive return false. It is thread-safe.
  void Stop();

 private:
  UniqueFd tap_;
  UniqueFd stop_;
  std::string name_;
  size_t frame_bytes_max_;
};

}  // namespace mycelium
