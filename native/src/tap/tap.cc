#include "tap/tap.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <stdexcept>

#include "core/failure.h"

namespace mycelium {
namespace {

constexpr size_t kLengthBytes = 4;
// The size of a batch: about forty frames, which share the cost of waking JavaScript.
constexpr size_t kBatchBytesMax = 64 * 1024;
// The largest Ethernet header: destination, source, type and one VLAN tag.
constexpr size_t kFrameHeadBytesMax = 18;

void CopyName(ifreq* request, const std::string& name) {
  if (name.empty() || name.size() >= IFNAMSIZ) {
    throw std::invalid_argument("name must have 1 to 15 characters, got " + name);
  }
  std::memcpy(request->ifr_name, name.c_str(), name.size() + 1);
}

in_addr ParseAddress(const std::string& text) {
  in_addr address{};
  if (inet_pton(AF_INET, text.c_str(), &address) != 1) {
    throw std::invalid_argument("address must be an IPv4 address, got " + text);
  }
  return address;
}

void SetAddress(int socket, ifreq* request, unsigned long command, const char* name,
                in_addr address) {
  sockaddr_in value{};
  value.sin_family = AF_INET;
  value.sin_addr = address;
  std::memcpy(&request->ifr_addr, &value, sizeof value);
  if (ioctl(socket, command, request) != 0) ThrowErrno(name);
}

void Configure(const std::string& name, const TapInit& init) {
  const UniqueFd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket.valid()) ThrowErrno("socket");
  ifreq request{};
  CopyName(&request, name);
  request.ifr_mtu = init.mtu;
  if (ioctl(socket.get(), SIOCSIFMTU, &request) != 0) ThrowErrno("SIOCSIFMTU");
  if (!init.address.empty()) {
    SetAddress(socket.get(), &request, SIOCSIFADDR, "SIOCSIFADDR", ParseAddress(init.address));
    // The shift uses 64 bits, so that a prefix length of 0 is well defined.
    const uint64_t mask = (uint64_t{0xffffffff} << (32 - init.prefix_length)) & 0xffffffff;
    SetAddress(socket.get(), &request, SIOCSIFNETMASK, "SIOCSIFNETMASK",
               {.s_addr = htonl(static_cast<uint32_t>(mask))});
  }
  if (ioctl(socket.get(), SIOCGIFFLAGS, &request) != 0) ThrowErrno("SIOCGIFFLAGS");
  request.ifr_flags = static_cast<short>(request.ifr_flags | IFF_UP);
  if (ioctl(socket.get(), SIOCSIFFLAGS, &request) != 0) ThrowErrno("SIOCSIFFLAGS");
}

void WriteLength(uint8_t* at, size_t length) {
  const uint32_t value = htonl(static_cast<uint32_t>(length));
  std::memcpy(at, &value, sizeof value);
}

size_t ReadLength(const uint8_t* at) {
  uint32_t value = 0;
  std::memcpy(&value, at, sizeof value);
  return ntohl(value);
}

}  // namespace

Tap::Tap(const TapInit& init)
    : tap_(open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC)),
      stop_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      frame_bytes_max_(static_cast<size_t>(init.mtu) + kFrameHeadBytesMax) {
  if (!tap_.valid()) ThrowErrno("open", "/dev/net/tun");
  if (!stop_.valid()) ThrowErrno("eventfd");
  ifreq request{};
  CopyName(&request, init.name);
  request.ifr_flags = IFF_TAP | IFF_NO_PI;
  if (ioctl(tap_.get(), TUNSETIFF, &request) != 0) ThrowErrno("TUNSETIFF", init.name);
  name_ = request.ifr_name;
  Configure(name_, init);
}

size_t Tap::Send(std::span<const uint8_t> batch) {
  size_t taken = 0;
  while (!batch.empty()) {
    const size_t length = batch.size() < kLengthBytes ? 0 : ReadLength(batch.data());
    if (length == 0 || length > batch.size() - kLengthBytes) {
      throw std::invalid_argument("frames must be whole");
    }
    // A frame that the kernel does not accept is dropped, as on any network.
    const ssize_t written = write(tap_.get(), batch.data() + kLengthBytes, length);
    if (written == static_cast<ssize_t>(length)) taken++;
    batch = batch.subspan(kLengthBytes + length);
  }
  return taken;
}

bool Tap::Receive(std::vector<uint8_t>* batch) {
  batch->resize(kBatchBytesMax);
  size_t used = 0;
  while (true) {
    pollfd ready[2] = {{.fd = stop_.get(), .events = POLLIN, .revents = 0},
                       {.fd = tap_.get(), .events = POLLIN, .revents = 0}};
    if (poll(ready, 2, -1) < 0 && errno != EINTR) ThrowErrno("poll");
    if (ready[0].revents != 0) return false;
    while (batch->size() - used >= kLengthBytes + frame_bytes_max_) {
      uint8_t* const at = batch->data() + used;
      const ssize_t length = read(tap_.get(), at + kLengthBytes, frame_bytes_max_);
      if (length < 0 && errno == EINTR) continue;
      if (length < 0 && errno != EAGAIN) ThrowErrno("read", name_);
      if (length <= 0) break;
      WriteLength(at, static_cast<size_t>(length));
      used += kLengthBytes + static_cast<size_t>(length);
    }
    if (used == 0) continue;
    batch->resize(used);
    return true;
  }
}

void Tap::Stop() {
  const uint64_t one = 1;
  // This cannot fail, because the counter never nears its limit.
  [[maybe_unused]] const ssize_t written = write(stop_.get(), &one, sizeof one);
}

}  // namespace mycelium
