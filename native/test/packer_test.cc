#include "core/packer.h"

#include <cstring>
#include <map>
#include <random>
#include <vector>

#include "core/page_codec.h"
#include "harness.h"

namespace {

using namespace mycelium;

std::vector<uint8_t> NoiseOf(std::mt19937_64& lot, size_t bytes) {
  std::vector<uint8_t> noise(bytes);
  for (uint8_t& byte : noise) byte = static_cast<uint8_t>(lot());
  return noise;
}

TEST("a digest depends on every byte of its block, and is never zero") {
  std::vector<uint8_t> block(kPageBytes);
  const Digest zero = DigestBlock(block.data());
  CHECK(zero != Digest{});
  for (uint8_t& byte : block) {
    byte = 0x80;
    const Digest changed = DigestBlock(block.data());
    CHECK(changed.low != zero.low && changed.high != zero.high);
    byte = 0;
  }
  CHECK(DigestBlock(block.data()) == zero);
}

TEST("a digest table finds the block that last had a digest, until that changes") {
  std::mt19937_64 lot(1);
  DigestTable table(16);
  std::map<uint64_t, uint32_t> expected;
  for (int step = 0; step < 5000; ++step) {
    const auto block = static_cast<uint32_t>(lot() % 16);
    const uint64_t content = lot() % 40;
    std::erase_if(expected, [&](const auto& entry) { return entry.second == block; });
    table.Set(block, {content, content});
    if (content != 0) expected[content] = block;
    for (uint64_t wanted = 1; wanted < 40; ++wanted) {
      const auto found = table.Find({wanted, wanted});
      CHECK_EQ(found.has_value(), expected.contains(wanted));
      if (found.has_value()) CHECK_EQ(*found, expected[wanted]);
    }
  }
}

TEST("packed messages are restored, whatever they repeat and wherever the window ends") {
  std::mt19937_64 lot(2);
  Packer packer(1);
  Unpacker unpacker(Memory::Create(1 << 16, "packed"));
  // Messages are cut from a little more noise than the window holds.
  const std::vector<uint8_t> noise = NoiseOf(lot, kWindowBytes + (1 << 16));
  size_t next = 0;
  size_t saved = 0;
  for (int count = 0; count < 700; ++count) {
    std::vector<uint8_t> message;
    while (message.size() < 16 * kPageBytes) {
      const size_t bytes = 1 + lot() % 9000;
      next = (next + bytes) % (noise.size() - 9000);
      const size_t from = lot() % 4 == 0 ? lot() % (noise.size() - bytes) : next;
      const auto piece = std::span(noise).subspan(from, bytes);
      if (lot() % 16 == 0) message.resize(message.size() + bytes, static_cast<uint8_t>(lot()));
      message.insert(message.end(), piece.begin(), piece.end());
    }
    std::vector<uint32_t> offsets;
    for (size_t at = lot() % 20; at + kPageBytes <= message.size(); at += kPageBytes + lot() % 5) {
      offsets.push_back(static_cast<uint32_t>(at));
    }
    std::vector<uint8_t> packed(message.size() + kPackingExtraBytes);
    packed.resize(packer.Pack(message, offsets, packed));
    std::vector<uint8_t> restored(message.size());
    CHECK(unpacker.Unpack(packed, restored).empty());
    CHECK(restored == message);
    saved += message.size() + kPackingExtraBytes - packed.size();
  }
  CHECK(saved > kWindowBytes / 4);
}

TEST("malformed steps are refused, and touch nothing outside their buffers") {
  std::mt19937_64 lot(3);
  Unpacker unpacker(Memory::Create(1 << 16, "packed"));
  std::vector<uint8_t> original(2 * kPageBytes + 1);
  for (int count = 0; count < 20000; ++count) {
    std::vector<uint32_t> words;
    for (size_t steps = lot() % 3; steps > 0; --steps) {
      const size_t bytes = lot() % 2 == 0 ? kPageBytes : lot() % 12;
      words.push_back(static_cast<uint32_t>(bytes << 2 | lot() % 4));
      words.push_back(static_cast<uint32_t>(lot() >> (32 + lot() % 32)));
    }
    std::vector<uint8_t> packed(words.size() * sizeof(uint32_t));
    if (!words.empty()) std::memcpy(packed.data(), words.data(), packed.size());
    CHECK_THROWS(ChunkError, unpacker.Unpack(packed, original));
  }
}

}  // namespace
