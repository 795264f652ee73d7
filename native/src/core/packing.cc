#include "core/packing.h"

#include <algorithm>
#include <cstring>

#include "core/page_codec.h"

namespace mycelium {

void Window::Append(std::span<const uint8_t> bytes) {
  while (!bytes.empty()) {
    const size_t count = std::min(bytes.size(), kWindowBytes - next());
    std::memcpy(memory_.data() + next(), bytes.data(), count);
    appended_ += count;
    bytes = bytes.subspan(count);
  }
}

void Window::Clear() {
  memory_.GiveBack(0, kWindowBytes);
  appended_ = 0;
}

std::vector<BlockPlace> Unpacker::Unpack(std::span<const uint8_t> packed,
                                         std::span<uint8_t> original) {
  const auto require = [](bool holds, const char* text) {
    if (!holds) throw ChunkError(text);
  };
  const auto take = [&](size_t bytes) {
    require(bytes <= packed.size(), "a packed message is truncated");
    const auto taken = packed.first(bytes);
    packed = packed.subspan(bytes);
    return taken;
  };
  const auto take_number = [&] {
    uint32_t number;
    std::memcpy(&number, take(sizeof number).data(), sizeof number);
    return number;
  };
  std::vector<BlockPlace> places;
  size_t at = 0;
  while (!packed.empty()) {
    const uint32_t head = take_number();
    const size_t bytes = head >> 2;
    require(bytes > 0 && bytes <= original.size() - at, "a step has the wrong length");
    uint8_t* const out = original.data() + at;
    const auto kind = static_cast<StepKind>(head & 3);
    if (kind == StepKind::kLiteral) {
      std::memcpy(out, take(bytes).data(), bytes);
      window_.Append({out, bytes});
    } else if (const uint32_t number = take_number(); kind == StepKind::kRepeat) {
      require(number + bytes <= window_.end(), "a repeat lies outside the window");
      std::memcpy(out, window_.data() + number, bytes);
    } else if (kind == StepKind::kPage) {
      require(bytes == kPageBytes && number < memory_->pages(), "a page lies outside the image");
      std::memcpy(out, memory_->data() + size_t{number} * kPageBytes, kPageBytes);
    } else {
      require(bytes == kPageBytes, "a block has the wrong length");
      places.push_back({number, static_cast<uint32_t>(at)});
    }
    at += bytes;
  }
  require(at == original.size(), "a packed message is too short");
  return places;
}

}  // namespace mycelium
