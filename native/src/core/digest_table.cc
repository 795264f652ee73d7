#include "core/digest_table.h"

#include <algorithm>
#include <bit>

namespace mycelium {

DigestTable::DigestTable(size_t count)
    : chains_(std::bit_ceil(std::max<size_t>(count / 2, 1))),
      digests_(std::max<size_t>(count, 1) * sizeof(Digest)),
      nexts_(std::max<size_t>(count, 1) * sizeof(uint32_t)),
      heads_(chains_ * sizeof(uint32_t)) {}

// SAFETY, for the three casts below: a mapping is aligned to a page, and has that many elements.

Digest& DigestTable::DigestOf(uint32_t block) const {
  return reinterpret_cast<Digest*>(digests_.data())[block];
}

uint32_t& DigestTable::NextOf(uint32_t block) const {
  return reinterpret_cast<uint32_t*>(nexts_.data())[block];
}

uint32_t& DigestTable::LinkTo(const Digest& digest) const {
  uint32_t* link = reinterpret_cast<uint32_t*>(heads_.data()) + (digest.low & (chains_ - 1));
  while (*link != 0 && DigestOf(*link - 1) != digest) link = &NextOf(*link - 1);
  return *link;
}

std::optional<uint32_t> DigestTable::Find(const Digest& digest) const {
  const uint32_t link = LinkTo(digest);
  return link == 0 ? std::nullopt : std::optional(link - 1);
}

void DigestTable::Set(uint32_t block, const Digest& digest) {
  Forget(block);
  if (digest == Digest{}) return;
  if (const auto other = Find(digest)) Forget(*other);
  LinkTo(digest) = block + 1;
  NextOf(block) = 0;
  DigestOf(block) = digest;
}

void DigestTable::Forget(uint32_t block) {
  if (DigestOf(block) == Digest{}) return;
  LinkTo(DigestOf(block)) = NextOf(block);
  DigestOf(block) = {};
}

}  // namespace mycelium
