// The tracker's side of the tier `log`. The shim's side needs a QEMU: see packages/endophyte/test.
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <vector>

#include "core/failure.h"
#include "core/tracker.h"
#include "core/unique_fd.h"
#include "harness.h"
#include "shim/dirty_log.h"

namespace mycelium::test {
namespace tracker_log_test {

// Its last word is only partly used.
constexpr size_t kPages = 80;
constexpr mycelium_dirty_log_header kHeader = {MYCELIUM_DIRTY_LOG_MAGIC, 0, kPages* kPageBytes};

// A writer that has its responses in the socket before it is asked.
struct LogWriter {
  LogWriter() {
    std::array<int, 2> ends{};
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
    ours.reset(ends[0]);
    theirs.reset(ends[1]);
  }

  void Respond(const mycelium_dirty_log_header& header, std::vector<uint64_t> words) const {
    CHECK(write(theirs.get(), &header, sizeof(header)) > 0);
    if (!words.empty()) CHECK(write(theirs.get(), words.data(), words.size() * 8) > 0);
  }

  std::shared_ptr<DirtyTracker> Track() const {
    TrackerOptions options;
    options.tier = TrackerTier::kLog;
    options.log_socket = ours.get();
    return MakeTracker(Memory::Create(kPages * kPageBytes, "log-test"), options).tracker;
  }

  UniqueFd ours;
  UniqueFd theirs;
};

TEST("tracker log: ignores the first response, adds the next, and keeps within the memory") {
  const LogWriter writer;
  writer.Respond(kHeader, {~uint64_t{0}, ~uint64_t{0}});
  writer.Respond(kHeader, {uint64_t{1} << 63, 1 | uint64_t{1} << 16});
  PageBitmap found(kPages);
  found.Set(3);
  writer.Track()->Scan(found);
  CHECK(found.Test(3) && found.Test(63) && found.Test(64));
  CHECK_EQ(found.Count(), size_t{3});
}

TEST("tracker log: refuses a writer without a log, or with one of another memory") {
  for (const auto& [header, reason] : {
           std::pair<mycelium_dirty_log_header, const char*>{{0, 0, 0}, "is no dirty log"},
           {{MYCELIUM_DIRTY_LOG_MAGIC, ENOTSUP, 0}, "cannot start its dirty log"},
           {{MYCELIUM_DIRTY_LOG_MAGIC, 0, 4096}, "covers 4096 bytes"},
       }) {
    const LogWriter writer;
    writer.Respond(header, {});
    CHECK(CHECK_THROWS(SystemFailure, writer.Track()).find(reason) != std::string::npos);
  }
}

TEST("tracker log: a writer that ends in the middle of a response fails the scan") {
  const LogWriter writer;
  writer.Respond(kHeader, {0, 0});
  writer.Respond(kHeader, {0});
  shutdown(writer.theirs.get(), SHUT_WR);
  const auto tracker = writer.Track();
  PageBitmap found(kPages);
  CHECK(CHECK_THROWS(SystemFailure, tracker->Scan(found)).find("has ended") != std::string::npos);
}

TEST("tracker log: after a response that was lost, no later one counts") {
  const LogWriter writer;
  writer.Respond(kHeader, {0, 0});
  writer.Respond({0, 0, 0}, {});
  writer.Respond(kHeader, {0, 0});
  const auto tracker = writer.Track();
  PageBitmap found(kPages);
  CHECK_THROWS(SystemFailure, tracker->Scan(found));
  CHECK_THROWS(SystemFailure, tracker->Scan(found));
}

}  // namespace tracker_log_test
}  // namespace mycelium::test
