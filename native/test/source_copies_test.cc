// A source that has copies of few pages.
#include <cstring>
#include <memory>
#include <vector>

#include "core/page_cache.h"
#include "core/source.h"
#include "generator.h"
#include "harness.h"
#include "replica.h"

using namespace mycelium;
using harness::ContentOf;
using harness::Generator;

namespace source_copies_test {

constexpr size_t kPages = 16 * 13;

struct Bench {
  Bench(CopyBound bound, bool compares)
      : memory(Memory::Create(kPages * kPageBytes, "copies-test")),
        source(memory, compares ? MakeTracker(memory, {TrackerTier::kHash}).tracker : told, bound) {
  }

  uint8_t* Write(size_t page) {
    told->written.Set(page);
    return memory->data() + page * kPageBytes;
  }

  std::shared_ptr<Memory> memory;
  std::shared_ptr<harness::ToldTracker> told = std::make_shared<harness::ToldTracker>(kPages);
  Source source;
};

void Unite(PageBitmap& target, const PageBitmap& other) {
  other.ForEach([&](size_t page) { target.Set(page); });
}

TEST("source: seeded with known hashes, it finds only later writes") {
  Bench bench({}, false);
  for (size_t page = 0; page < kPages; page += 3) *bench.Write(page) = 1;
  bench.source.Seed();
  Source next(bench.memory, bench.told);
  next.SeedWith(bench.source.hashes());
  CHECK_EQ(next.root(), bench.source.root());
  *bench.Write(3) = 0;
  *bench.Write(4) = 2;
  CHECK_EQ(next.Absorb().changed.Count(), size_t{2});
  bench.source.Seed();
  CHECK_EQ(next.root(), bench.source.root());
}

TEST("page cache: holds no more than its capacity, and each page as it was given") {
  Generator generator(harness::Seed("page cache"));
  PageCache cache(kPages);
  CHECK(cache.Admit(1, 0) == nullptr);
  for (size_t round = 0; round < 2000; ++round) {
    const size_t page = generator.Below(kPages);
    if (generator.OneIn(5)) {
      cache.Forget(page);
      CHECK(cache.Find(page) == nullptr);
    } else if (cache.Find(page) == nullptr) {
      std::memset(cache.Admit(page, 20), static_cast<int>(page), kPageBytes);
    }
    size_t count = 0;
    for (size_t other = 0; other < kPages; ++other) {
      if (cache.Find(other) == nullptr) continue;
      CHECK_EQ(cache.Find(other)[kPageBytes - 1], other);
      ++count;
    }
    CHECK(count == cache.count() && count <= 20);
  }
}

TEST("source: a page without a copy goes whole, and then as a difference") {
  Bench bench({.pages = 0, .part = 0.25}, false);
  Generator generator(harness::Seed("whole"));
  for (size_t page = 0; page < kPages; ++page) generator.Fill(bench.Write(page), kPageBytes);
  bench.source.Seed();
  CHECK_EQ(bench.source.copied_pages(), 0U);
  const auto touch = [&](size_t count) {
    for (size_t page = 0; page < count; ++page) ++bench.Write(page)[0];
    bench.source.Capture();
    return bench.source.Encode({}).counts;
  };
  CHECK_EQ(touch(10).raw, 10U);
  CHECK_EQ(touch(10).words, 10U);
  touch(kPages);
  CHECK_EQ(bench.source.copied_pages(), kPages / 4);
}

TEST("source: only a quiet one drops copies, and keeps those that still save bytes") {
  Bench bench({.pages = 50, .part = 1}, false);
  Generator generator(harness::Seed("quiet"));
  for (size_t page = 0; page < kPages; ++page) generator.Fill(bench.Write(page), kPageBytes);
  bench.source.Seed();
  const auto touch = [&](size_t first, size_t count) {
    for (size_t page = first; page < first + count; ++page) ++bench.Write(page)[0];
    bench.source.Capture();
    return bench.source.Encode({}).counts;
  };
  const auto copies_after_trim = [&] {
    bench.source.Trim();
    return bench.source.copied_pages();
  };
  touch(0, kPages);
  CHECK_EQ(copies_after_trim(), kPages);
  touch(0, kPages / 2);
  CHECK_EQ(copies_after_trim(), kPages);
  touch(0, 60);
  CHECK_EQ(copies_after_trim(), 60U);
  touch(100, 10);
  touch(100, 10);
  // A page that is replaced as a whole gains nothing from its copy.
  for (size_t page = 0; page < 20; ++page) generator.Fill(bench.Write(page), kPageBytes);
  touch(0, 0);
  CHECK_EQ(copies_after_trim(), 10U);
  CHECK_EQ(touch(100, 10).words, 10U);
  CHECK_EQ(touch(0, 10).raw, 10U);
  CHECK_EQ(touch(0, 10).words, 10U);
}

TEST("source: a trim never moves many copies") {
  for (const size_t count : {39, 40}) {
    Bench bench({.pages = 10, .part = 1}, false);
    bench.source.Seed();
    for (const size_t written : {kPages, count}) {
      for (size_t page = 0; page < written; ++page) ++bench.Write(page)[0];
      bench.source.Capture();
      bench.source.Encode({});
      bench.source.Trim();
    }
    CHECK_EQ(bench.source.copied_pages(), count < 40 ? count : kPages);
  }
}

// As a primary does it: fills between writes and epochs, then one epoch that brings the rest.
void CheckJoin(Generator& generator, bool compares) {
  Bench bench({.pages = generator.Below(30), .part = 0}, compares);
  Source& source = bench.source;
  const auto write = [&] {
    for (size_t count = generator.Below(40); count > 0; --count) {
      harness::MutatePage(generator, bench.Write(generator.Below(kPages)));
    }
  };
  // With a word that is written before the call, and back after it.
  const auto disturbed = [&](auto work) {
    const size_t first = generator.Below(kPages - 30);
    for (size_t page = first; page < first + 30; ++page) bench.Write(page)[64] ^= 1;
    work();
    for (size_t page = first; page < first + 30; ++page) bench.Write(page)[64] ^= 1;
  };
  for (size_t page = 0; page < kPages; ++page) harness::FillPage(generator, bench.Write(page));
  source.Seed();
  Image image(Memory::Create(bench.memory->bytes(), "image-test"));
  PageBitmap missing = source.ShadowPages();
  const auto send = [&] {
    ShadowEncoding part = source.EncodeShadow(missing, {generator.OneIn(2), kChunkBytesMin * 8});
    missing = std::move(part.left);
    if (part.chunk) image.Fill(harness::PayloadOf(*part.chunk), part.chunk->checksum);
  };
  for (size_t round = generator.Below(30); round > 0; --round) {
    write();
    disturbed(send);
    if (generator.OneIn(3)) source.Trim();
    if (generator.OneIn(3)) source.Capture();
    if (generator.OneIn(6)) Unite(missing, source.Encode({}).changed);
    if (generator.OneIn(6)) Unite(missing, source.Absorb().changed);
  }
  disturbed([&] { source.Hold(missing); });
  write();
  source.Capture();
  const std::vector<uint8_t> sealed = ContentOf(*bench.memory);
  write();
  Unite(missing, source.Encode({}).changed);
  while (missing.Count() > 0) {
    write();
    source.Capture();
    source.Trim();
    send();
  }
  CHECK(ContentOf(*image.memory()) == sealed);
  CHECK_EQ(image.root(), source.root());
  source.Capture();
  const Encoding next = source.Encode({});
  harness::StageAll(image, next.chunks);
  image.Apply(next.root);
  CHECK(ContentOf(*image.memory()) == ContentOf(*bench.memory));
}

TEST("source and image: who is filled from a memory that is written joins with one moment") {
  Generator generator(harness::Seed("joining"));
  for (size_t run = 0; run < harness::Rounds(20); ++run) CheckJoin(generator, run % 2 == 0);
}

}  // namespace source_copies_test
