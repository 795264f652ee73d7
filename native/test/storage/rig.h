// The test's thread in the place of JavaScript, of the NBD client, and of copies.
#pragma once

#include <sys/mman.h>

#include <condition_variable>

#include "../harness.h"
#include "storage/borrowed_image.h"
#include "storage/front.h"
#include "storage/lane.h"

namespace mycelium::storage {

using Data = std::vector<uint8_t>;
inline constexpr uint64_t kLoan = 1000;
inline constexpr uint64_t kSizeBytes = 8 << 20;

inline std::pair<UniqueFd, UniqueFd> SocketPair() {
  int ends[2];
  CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
  return {UniqueFd(ends[0]), UniqueFd(ends[1])};
}

inline UniqueFd NewImage() {
  UniqueFd image(memfd_create("image", MFD_ALLOW_SEALING));
  CHECK(ftruncate(image.get(), kSizeBytes) == 0);
  return image;
}

// Holds the lock of the loop, except while it waits.
class Rig {
 public:
  Rig() {
    try {
      loop = std::make_unique<Loop>([] {});
    } catch (const std::exception& error) {
      SKIP(error.what());
    }
    lock_ = loop->Lock();
  }

  template <typename T, typename... Args>
  std::shared_ptr<T> Add(Args&&... args) {
    const auto actor = std::make_shared<T>(*loop, std::forward<Args>(args)...);
    loop->Add(std::is_same_v<T, BorrowedImage> ? kLoan : ++last_, actor);
    return actor;
  }

  void Until(const std::function<bool()>& holds) {
    for (const double end_ms = NowMs() + 60'000; !holds();) {
      CHECK(NowMs() < end_ms);
      std::condition_variable().wait_for(lock_, std::chrono::microseconds(50));
    }
  }

  // Until all that was woken has run.
  void Settle() {
    struct Last : Actor {
      using Actor::Actor;
      void Run() override { has_run = true; }
      void Close() override {}
      bool has_run = false;
    };
    const auto last = std::make_shared<Last>(*loop);
    last->Wake();
    Until([&] { return last->has_run; });
  }

  Bytes Filled(size_t size, uint8_t value) {
    const Bytes bytes = loop->pool.Take(size);
    std::memset(bytes.data(), value, size);
    return bytes;
  }

  std::unique_ptr<Loop> loop;

 private:
  std::unique_lock<std::mutex> lock_;
  uint64_t last_ = kLoan;
};

inline void GrantAll(BorrowedImage& loan) {
  for (uint32_t want = 0; want < 3 * BorrowedImage::kWants; want++)
    loan.Grant(want, BorrowedImage::Page{});
}

struct Outcome {
  std::optional<bool> is_done;
  Data bytes;
};

inline std::shared_ptr<Outcome> Ask(Replica& replica, Order::Kind kind, uint64_t offset = 0,
                                    const Bytes& bytes = {}) {
  const auto outcome = std::make_shared<Outcome>();
  const auto length = static_cast<uint32_t>(kind == Order::kRead ? kBlockBytes : bytes.size);
  replica.Ask({kind, kLoan, offset, length, bytes, [outcome](bool is_done, const Bytes& read) {
                 *outcome = {is_done, Data(read.data(), read.data() + read.size)};
               }});
  return outcome;
}

inline bool IsDone(Rig& rig, const std::shared_ptr<Outcome>& outcome) {
  rig.Until([&] { return outcome->is_done.has_value(); });
  return *outcome->is_done;
}

}  // namespace mycelium::storage
