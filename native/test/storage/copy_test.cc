// Tests borrowed images, and the lanes to them.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include <random>

#include "rig.h"

namespace mycelium::storage {
namespace copy_test {

const Data kKey(Tls::kKeyBytes, 7);

// Has the key, says what it likes, and reads whatever comes.
class Babbler : public Tls {
 public:
  using Tls::Tls;
  using Tls::Write;

 private:
  void Proceed() override {
    uint8_t bytes[kBlockBytes];
    for (size_t filled = 0; Read(bytes, sizeof bytes, filled);) filled = 0;
  }
};

TEST("borrowed image: nothing is written before both marks, and a flush waits for it") {
  for (const uint32_t first : {BorrowedImage::kToWrite, BorrowedImage::kMark}) {
    Rig rig;
    const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
    const auto write = Ask(*loan, Order::kWrite, 0, rig.Filled(kBlockBytes, 1));
    const auto flush = Ask(*loan, Order::kFlush);
    CHECK_EQ(loan->TakeWants(),
             (std::vector<uint32_t>{BorrowedImage::kToWrite, BorrowedImage::kMark}));
    for (const uint32_t want : {uint32_t{BorrowedImage::kToRead}, first})
      loan->Grant(want, BorrowedImage::Page{});
    rig.Settle();
    loan->Close();
    CHECK(loan->is_over() && !IsDone(rig, write) && !IsDone(rig, flush));
  }
}

constexpr uint32_t SaveOf(uint32_t block) {
  return block * BorrowedImage::kWants + BorrowedImage::kSave;
}

bool HasOld(BorrowedImage& loan) {
  Data old(kBlockBytes);
  return !loan.TakeOld(old).empty();
}

// Grants the writes to the first page, except for blocks 1 to 3.
void GrantUnsaved(BorrowedImage& loan, const BorrowedImage::Page& sums = {}) {
  loan.TakeWants();
  loan.Grant(BorrowedImage::kMark, {});
  loan.Grant(BorrowedImage::kToWrite, sums, std::vector<uint32_t>{1, 2, 3});
}

TEST("borrowed image: a block that a snapshot needs is not written before it is saved") {
  Rig rig;
  const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
  const auto free = Ask(*loan, Order::kWrite, 0, rig.Filled(kBlockBytes, 1));
  const auto first = Ask(*loan, Order::kWrite, kBlockBytes, rig.Filled(kBlockBytes, 1));
  const auto second = Ask(*loan, Order::kWrite, 3 * kBlockBytes, rig.Filled(kBlockBytes, 1));
  GrantUnsaved(*loan);
  std::set<uint32_t> blocks;
  rig.Until([&] {
    Data old(kBlockBytes, 9);
    for (const uint32_t block : loan->TakeOld(old)) {
      CHECK(IsZeroBlock(old.data()) && blocks.insert(block).second);
    }
    return blocks.size() == 2;
  });
  CHECK((blocks == std::set<uint32_t>{1, 3}) && loan->TakeWants().empty());
  CHECK(IsDone(rig, free) && !first->is_done.has_value());
  loan->Grant(SaveOf(1), {});
  CHECK(IsDone(rig, first));
  Ask(*loan, Order::kWrite, kBlockBytes, rig.Filled(kBlockBytes, 2));
  rig.Settle();
  CHECK(!HasOld(*loan));
  loan->Close();
  CHECK(!IsDone(rig, second));
}

TEST("borrowed image: the old blocks of a large write are left to JavaScript") {
  Rig rig;
  const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
  const auto write = Ask(*loan, Order::kWrite, 0, rig.Filled(16 * kBlockBytes, 1));
  GrantUnsaved(*loan);
  CHECK_EQ(loan->TakeWants(), (std::vector<uint32_t>{SaveOf(1), SaveOf(2), SaveOf(3)}));
  for (const uint32_t block : {1, 2, 3}) loan->Grant(SaveOf(block), {});
  CHECK(IsDone(rig, write) && !HasOld(*loan));
}

TEST("borrowed image: a damaged block is not handed over as old content") {
  Rig rig;
  const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
  const auto write = Ask(*loan, Order::kWrite, kBlockBytes, rig.Filled(kBlockBytes, 1));
  GrantUnsaved(*loan, {0, 12345});
  CHECK(!IsDone(rig, write) && !HasOld(*loan));
}

TEST("borrowed image: orders that overlap take effect in turn, and a flush comes after them") {
  Rig rig;
  const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
  GrantAll(*loan);
  std::vector<std::shared_ptr<Outcome>> reads;
  for (uint8_t value = 0; value < 200; value++) {
    Ask(*loan, Order::kWrite, 0, rig.Filled((2 + value % 50) * kBlockBytes, value));
    reads.push_back(Ask(*loan, Order::kRead, kBlockBytes));
  }
  const auto last = Ask(*loan, Order::kWrite, 0, rig.Filled(kRequestBytesMax, 1));
  CHECK(IsDone(rig, Ask(*loan, Order::kFlush)) && last->is_done == true);
  for (uint8_t value = 0; value < 200; value++)
    CHECK(reads[value]->bytes == Data(kBlockBytes, value));
}

TEST("borrowed image: a write that fails keeps the old sums, and nothing follows it") {
  Rig rig;
  UniqueFd image = NewImage();
  CHECK(fcntl(image.get(), F_ADD_SEALS, F_SEAL_WRITE) == 0);
  const auto loan = rig.Add<BorrowedImage>(std::move(image), kSizeBytes, "copy");
  GrantAll(*loan);
  const auto write = Ask(*loan, Order::kWrite, 0, rig.Filled(kBlockBytes, 1));
  CHECK(!IsDone(rig, Ask(*loan, Order::kFlush)) && !IsDone(rig, write));
  CHECK(loan->pages().at(0) == BorrowedImage::Page{} && !loan->has_flush_failed());
}

TEST("borrowed image: a flush that fails is remembered") {
  Rig rig;
  const auto loan = rig.Add<BorrowedImage>(SocketPair().first, kSizeBytes, "copy");
  CHECK(!IsDone(rig, Ask(*loan, Order::kFlush)) && loan->has_flush_failed() && loan->is_over());
}

TEST("borrowed image: a flush for which no thread can be had is no failure of the disk") {
  Rig();  // skips here, if at all
  const pid_t child = fork();
  if (child == 0) {
    []() noexcept {
      std::ignore = setuid(65534);  // the limit does not bind root
      Rig rig;
      const rlimit none{};
      CHECK(setrlimit(RLIMIT_NPROC, &none) == 0);
      const auto loan = rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy");
      IsDone(rig, Ask(*loan, Order::kFlush));
      _exit(loan->has_flush_failed());
    }();
  }
  int status = -1;
  CHECK(waitpid(child, &status, 0) == child);
  CHECK_EQ(status, 0);
}

TEST("lane: changes its key in time, and is still understood") {
  Rig rig;
  auto [near, far] = SocketPair();
  const auto lane = rig.Add<OwnerLane>(std::move(near), kKey);
  rig.Add<CopyLane>(std::move(far), kKey, "copy");
  rig.Until([&] { return lane->is_open() && lane->unsent_bytes() == 0; });
  const Bytes bytes = rig.Filled(kRequestBytesMax - kBlockBytes, 1);
  std::set<size_t> sizes;
  for (size_t sent = 0; sent <= Tls::kBytesPerKey; sent += bytes.size) {
    Ask(*lane, Order::kWrite, 0, bytes);
    sizes.insert(lane->unsent_bytes());
    rig.Until([&] { return lane->is_idle() && lane->unsent_bytes() == 0; });
  }
  // The notice of it went with one of the writes.
  CHECK(lane->is_open() && sizes.size() == 2);
}

TEST("lane: reaches a loan only with the key, and only that of its copy") {
  for (const auto& [key, copy] :
       {std::pair{kKey, "copy"}, {Data(32, 8), "copy"}, {kKey, "other"}}) {
    Rig rig;
    GrantAll(*rig.Add<BorrowedImage>(NewImage(), kSizeBytes, "copy"));
    auto [near, far] = SocketPair();
    const auto lane = rig.Add<OwnerLane>(std::move(near), key);
    rig.Add<CopyLane>(std::move(far), kKey, copy);
    rig.Until([&] { return lane->is_open() || lane->is_closed(); });
    // More than a copy takes at once.
    for (uint8_t value : {1, 2, 3})
      Ask(*lane, Order::kWrite, 0, rig.Filled(kRequestBytesMax, value));
    const auto read = Ask(*lane, Order::kRead, kRequestBytesMax - kBlockBytes);
    const bool is_right = key == kKey && copy == std::string("copy");
    CHECK_EQ(IsDone(rig, read), is_right);
    CHECK(read->bytes == Data(is_right ? kBlockBytes : 0, 3));
  }
}

TEST("lane: fuzzed frames end it, answer each order, and never reach beyond the image") {
  std::mt19937_64 random(1);
  const auto pick = [&](std::initializer_list<uint64_t> values) {
    return random() % 16 == 0 ? random() : values.begin()[random() % values.size()];
  };
  for (int round = 0; round < 200; round++) {
    Rig rig;
    const UniqueFd image = NewImage();
    const auto loan = rig.Add<BorrowedImage>(UniqueFd(dup(image.get())), kSizeBytes, "copy");
    GrantAll(*loan);
    auto [near, far] = SocketPair();
    const int fd = near.get();
    const bool to_owner = round % 2 == 0;
    const auto babbler = rig.Add<Babbler>(std::move(near), kKey, to_owner);
    const auto owner = to_owner ? rig.Add<OwnerLane>(std::move(far), kKey) : nullptr;
    std::shared_ptr<Lane> lane = owner;
    if (!to_owner) lane = rig.Add<CopyLane>(std::move(far), kKey, "copy");
    rig.Until([&] { return lane->is_open() && babbler->is_open(); });
    const auto read = to_owner ? Ask(*owner, Order::kRead) : nullptr;
    for (int count = 0; count < 8; count++) {
      const Frame frame{static_cast<uint32_t>(to_owner ? pick({128, 129}) : pick({0, 0, 1, 1, 2})),
                        static_cast<uint32_t>(pick({0, 4096, 4096, 4096, 8192})), pick({1, 1, 2}),
                        pick({kLoan, kLoan, kLoan + 1}),
                        pick({0, 0, kSizeBytes - 4096, kSizeBytes, -4096UL})};
      const Data bytes(frame.kind == Order::kRead ? 0 : frame.length % 10'000, 1);
      babbler->Write(&frame, sizeof frame);
      babbler->Write(bytes.data(), bytes.size());
    }
    rig.Settle();
    rig.Until([&] { return babbler->unsent_bytes() == 0 || babbler->is_closed(); });
    shutdown(fd, SHUT_WR);
    rig.Until([&] { return lane->is_closed(); });
    if (read != nullptr) CHECK_EQ(read->bytes.size(), read->is_done.value() ? kBlockBytes : 0);
    loan->Close();
    rig.Until([&] { return loan->is_over(); });
    CHECK(lseek(image.get(), 0, SEEK_END) == kSizeBytes);
  }
}

}  // namespace copy_test
}  // namespace mycelium::storage
