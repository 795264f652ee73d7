// The tier `log`: the writer keeps a log of its dirty pages, and hands it over on request
// (shim/dirty_log.h). It needs nothing of this kernel, and no privilege.
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <string>

#include "core/failure.h"
#include "core/tracker_tiers.h"
#include "core/unique_fd.h"
#include "shim/dirty_log.h"

namespace mycelium {
namespace {

class LogTracker final : public DirtyTracker {
 public:
  LogTracker(const Memory& memory, UniqueFd socket)
      : bytes_(memory.bytes()), socket_(std::move(socket)), response_(memory.pages()) {
    Request();  // starts the log
  }

  TrackerTier tier() const override { return TrackerTier::kLog; }

  void Scan(PageBitmap& out) override {
    Request();
    const auto words = response_.words();
    for (size_t index = 0; index < words.size(); ++index) out.words()[index] |= words[index];
  }

 private:
  // The writer clears the bits that it has sent, so after a failure no later response is complete.
  // The connection is then shut down, which makes all further scans fail too.
  void Request() {
    try {
      Exchange();
    } catch (...) {
      shutdown(socket_.get(), SHUT_RDWR);
      throw;
    }
  }

  void Exchange() {
    const char request = 0;
    while (send(socket_.get(), &request, 1, MSG_NOSIGNAL) < 0) {
      if (errno == EPIPE || errno == ECONNRESET) ThrowClosed("send");
      if (errno != EINTR) ThrowErrno("send", "dirty log");
    }
    mycelium_dirty_log_header header{};
    Receive(std::as_writable_bytes(std::span(&header, 1)));
    if (header.magic != MYCELIUM_DIRTY_LOG_MAGIC) {
      throw SystemFailure(EPROTO, "recv", "the writer's response is no dirty log");
    }
    if (header.error != 0) {
      throw SystemFailure(header.error, "recv", "the writer cannot start its dirty log");
    }
    if (header.memory_bytes != bytes_) {
      throw SystemFailure(EPROTO, "recv",
                          "the writer's dirty log covers " + std::to_string(header.memory_bytes) +
                              " bytes, not " + std::to_string(bytes_));
    }
    Receive(std::as_writable_bytes(response_.words()));
    // Bits beyond the last page would make others read beyond the memory.
    const size_t used = response_.pages() % 64;
    if (used != 0) response_.words().back() &= (uint64_t{1} << used) - 1;
  }

  // There is no time limit: QEMU does not respond while it waits for a slow disk, and that must not
  // end the guest. The connection closes when the writer exits.
  void Receive(std::span<std::byte> room) {
    while (!room.empty()) {
      const ssize_t got = recv(socket_.get(), room.data(), room.size(), MSG_DONTWAIT);
      if (got > 0) {
        room = room.subspan(static_cast<size_t>(got));
      } else if (got == 0 || errno == ECONNRESET) {
        ThrowClosed("recv");
      } else if (errno == EAGAIN) {
        pollfd readable{socket_.get(), POLLIN, 0};
        if (poll(&readable, 1, -1) < 0 && errno != EINTR) ThrowErrno("poll");
      } else if (errno != EINTR) {
        ThrowErrno("recv", "dirty log");
      }
    }
  }

  [[noreturn]] static void ThrowClosed(const char* syscall) {
    throw SystemFailure(ESRCH, syscall, "the writer has ended, or closed its dirty log");
  }

  size_t bytes_;
  UniqueFd socket_;
  PageBitmap response_;
};

}  // namespace

std::unique_ptr<DirtyTracker> MakeLogTracker(const TrackerTarget& target) {
  if (target.options.log_socket < 0) {
    throw SystemFailure(ENOTSUP, "recv", "the writer offers no dirty log");
  }
  UniqueFd socket(fcntl(target.options.log_socket, F_DUPFD_CLOEXEC, 0));
  if (!socket.valid()) ThrowErrno("fcntl", "dirty log");
  return std::make_unique<LogTracker>(*target.memory, std::move(socket));
}

}  // namespace mycelium
