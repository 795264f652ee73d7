#include "core/packer.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <stdexcept>

#include "core/page_codec.h"

namespace mycelium {

namespace {

// A message with fewer blocks is sent as it is, so that small checkpoints are not delayed.
constexpr size_t kPackedBlocksMin = 8;
// A shorter repeat saves too little to interrupt a literal, which may be compressed later.
constexpr size_t kRepeatBytesMin = 64;
// Each anchor costs a cache miss, so fewer are used after this many blocks without a repeat.
constexpr size_t kDenseBlocks = 1024;
// An entry of the table of anchors has an offset in the window, and 8 more bits of its key.
constexpr int kAnchorBits = 18;
constexpr int kOffsetBits = std::countr_zero(kWindowBytes);
constexpr size_t kAnchorTableBytes = sizeof(uint32_t) << kAnchorBits;

using Bytes16 [[gnu::vector_size(16)]] = uint8_t;
// The bytes that FindAnchor reads from a position on, which include the key of any anchor it finds.
constexpr size_t kAnchorReach = 2 * sizeof(Bytes16);

template <typename Value>
Value LoadUnaligned(const uint8_t* bytes) {
  Value value;
  std::memcpy(&value, bytes, sizeof value);
  return value;
}

// Returns the next anchor from `at` on, or `end`. Only the four bytes at a position decide whether
// it is an anchor, so equal data has the same anchors at any alignment. Random data has one in 128.
// With `is_sparse`, only an eighth of them count, which a fifth byte selects.
size_t FindAnchor(const uint8_t* bytes, size_t at, size_t end, bool is_sparse) {
  const uint8_t fifth_bits = is_sparse ? 7 : 0;
  for (; at + kAnchorReach <= end; at += sizeof(Bytes16)) {
    Bytes16 sum = LoadUnaligned<Bytes16>(bytes + at);
#pragma GCC unroll 3
    for (size_t next = 1; next < 4; ++next) {
      sum = sum + sum + sum + LoadUnaligned<Bytes16>(bytes + at + next);
    }
    const auto found =
        (((sum & 0x7f) ^ 0x1d) | (LoadUnaligned<Bytes16>(bytes + at + 4) & fifth_bits)) == 0;
    uint64_t halves[2];
    std::memcpy(halves, &found, sizeof halves);
    if (halves[0] != 0) return at + static_cast<size_t>(std::countr_zero(halves[0])) / 8;
    if (halves[1] != 0) return at + 8 + static_cast<size_t>(std::countr_zero(halves[1])) / 8;
  }
  return end;
}

size_t CountEqual(const uint8_t* one, const uint8_t* other, size_t limit) {
  size_t count = 0;
  while (count + 8 <= limit && std::memcmp(one + count, other + count, 8) == 0) count += 8;
  while (count < limit && one[count] == other[count]) ++count;
  return count;
}

}  // namespace

// Writes the steps of one message. Whatever lies between two references becomes a literal.
class Packer::Writer {
 public:
  Writer(std::span<const uint8_t> message, uint8_t* out, Window& window)
      : message_(message), out_(out), window_(window) {}

  const uint8_t* message() const { return message_.data(); }
  // The offset from which bytes are neither referred to nor in the window.
  size_t pending() const { return pending_; }

  // Decides that everything before `offset` is literal, and puts it into the window.
  void Keep(size_t offset) {
    window_.Append(message_.subspan(pending_, offset - pending_));
    pending_ = offset;
  }

  void Refer(size_t offset, size_t bytes, StepKind kind, uint32_t number) {
    EndLiteral(offset);
    PutHead(kind, bytes);
    Put(&number, sizeof number);
    literal_ = pending_ = offset + bytes;
  }

  size_t Finish() {
    EndLiteral(message_.size());
    return written_;
  }

 private:
  void EndLiteral(size_t offset) {
    Keep(offset);
    if (offset == literal_) return;
    PutHead(StepKind::kLiteral, offset - literal_);
    Put(message() + literal_, offset - literal_);
  }

  void PutHead(StepKind kind, size_t bytes) {
    const uint32_t head = static_cast<uint32_t>(kind) | static_cast<uint32_t>(bytes) << 2;
    Put(&head, sizeof head);
  }

  void Put(const void* bytes, size_t count) {
    std::memcpy(out_ + written_, bytes, count);
    written_ += count;
  }

  std::span<const uint8_t> message_;
  uint8_t* out_;
  Window& window_;
  size_t written_ = 0;
  size_t literal_ = 0;  // the start of the literal that is not written yet
  size_t pending_ = 0;
};

Packer::Packer(size_t pages) : page_count_(pages), pages_(pages), anchors_(kAnchorTableBytes) {}

size_t Packer::Pack(std::span<const uint8_t> message, std::span<const uint32_t> offsets,
                    std::span<uint8_t> out) {
  std::vector<Block> blocks;
  size_t end = 0;
  for (const uint32_t offset : offsets) {
    if (offset < end || offset + kPageBytes > message.size()) {
      throw std::out_of_range("offsets must be those of separate blocks in the message");
    }
    end = offset + kPageBytes;
    blocks.push_back({offset, DigestBlock(message.data() + offset)});
  }
  return Write(message, blocks, out);
}

size_t Packer::PackRecords(std::span<const uint8_t> message, size_t records_at,
                           std::span<uint8_t> out) {
  if (records_at > message.size()) throw std::out_of_range("the records must be in the message");
  std::vector<Block> blocks;
  RecordReader reader(message.subspan(records_at), page_count_);
  for (PageRecord record; reader.Next(record);) {
    Digest digest{};
    if (record.kind == RecordKind::kRaw) {
      digest = DigestBlock(record.body.data());
      blocks.push_back({static_cast<uint32_t>(record.body.data() - message.data()), digest});
    }
    changes_.push_back({record.page, record.count, digest});
  }
  return Write(message, blocks, out);
}

size_t Packer::Write(std::span<const uint8_t> message, std::span<const Block> blocks,
                     std::span<uint8_t> out) {
  if (blocks.size() < kPackedBlocksMin) return 0;
  if (message.size() > kPackedBytesMax || out.size() < message.size() + kPackingExtraBytes) {
    throw std::out_of_range("the message is too long to be packed");
  }
  Writer writer(message, out.data(), window_);
  for (const auto& [offset, digest] : blocks) {
    // A page comes first, because the receiver need not read it from its disk.
    if (const auto page = pages_.Find(digest)) {
      writer.Refer(offset, kPageBytes, StepKind::kPage, *page);
    } else if (const auto index = blocks_ ? blocks_->Find(digest) : std::nullopt) {
      writer.Refer(offset, kPageBytes, StepKind::kBlock, block_numbers_[*index]);
    } else {
      FindRepeats(writer, offset, offset + kPageBytes);
    }
  }
  return writer.Finish();
}

// Looks up the 8 bytes at each anchor of a block, and compares the block with the window there. An
// entry of the table is only a hint, so it may be stale.
void Packer::FindRepeats(Writer& writer, size_t begin, size_t end) {
  writer.Keep(begin);
  const bool is_sparse = ++blocks_without_repeat_ > kDenseBlocks;
  const uint8_t* const bytes = writer.message();
  // SAFETY: a mapping is aligned to a page, and this one has kAnchorTableBytes.
  auto* const table = reinterpret_cast<uint32_t*>(anchors_.data());
  for (size_t at = begin; (at = FindAnchor(bytes, at, end, is_sparse)) < end;) {
    const uint64_t key = LoadUnaligned<uint64_t>(bytes + at) * 0x9e3779b97f4a7c15;
    uint32_t& entry = table[key >> (64 - kAnchorBits)];
    const auto tag = static_cast<uint8_t>(key >> (56 - kAnchorBits));
    const size_t pending = at - writer.pending();
    const size_t source = entry % kWindowBytes;
    // The receiver appends the pending literal before it copies, which may overwrite the source.
    const size_t distance = (source - window_.next()) % kWindowBytes;
    if (entry >> kOffsetBits == tag && source < window_.end() && distance >= 2 * kPageBytes) {
      const uint8_t* const found = window_.data() + source;
      const size_t limit = std::min({end - at, window_.end() - source, kWindowBytes - distance});
      const size_t after = CountEqual(bytes + at, found, limit);
      size_t before = 0;
      while (before < std::min(pending, source) &&
             bytes[at - before - 1] == *(found - before - 1)) {
        ++before;
      }
      if (after > 0 && before + after >= kRepeatBytesMin) {
        const auto offset = static_cast<uint32_t>(source - before);
        writer.Refer(at - before, before + after, StepKind::kRepeat, offset);
        at += after;
        blocks_without_repeat_ = 0;
        continue;
      }
    }
    entry = static_cast<uint32_t>((window_.next() + pending) % kWindowBytes) | uint32_t{tag}
                                                                                   << kOffsetBits;
    at += sizeof key;
  }
}

void Packer::SetBlocks(std::span<const uint32_t> blocks, std::span<const Digest> digests) {
  if (blocks.size() != digests.size()) throw std::out_of_range("each block needs one digest");
  block_numbers_.assign(blocks.begin(), blocks.end());
  blocks_.emplace(blocks.size());
  for (uint32_t index = 0; index < digests.size(); ++index) blocks_->Set(index, digests[index]);
}

void Packer::Commit() {
  for (const auto& [page, count, digest] : changes_) {
    for (uint32_t index = 0; index < count; ++index) pages_.Set(page + index, digest);
  }
  changes_ = std::vector<Change>();
  blocks_.reset();
}

void Packer::Forget() {
  pages_ = DigestTable(page_count_);
  changes_.clear();
  blocks_.reset();
}

void Packer::ClearWindow() {
  window_.Clear();
  anchors_.GiveBack(0, kAnchorTableBytes);
}

}  // namespace mycelium
