#include "tap/card.h"

#include <arpa/inet.h>
#include <linux/filter.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <utility>

#include "core/failure.h"

namespace mycelium {
namespace {

// The size of a virtio_net_hdr.
constexpr size_t kOffloadBytes = 10;
constexpr uint32_t kFrameBytesMax = ETH_HLEN + 65535;
// The size at which a batch is delivered.
constexpr size_t kBatchBytes = 64 * 1024;
// The socket buffer size: 30 ms at 1 Gbit/s.
constexpr int kQueueBytes = 4 * 1024 * 1024;
// The most instructions that a conditional jump of a filter can skip.
constexpr std::ptrdiff_t kJumpMax = 255;
// The offsets of fields in an Ethernet frame.
constexpr uint32_t kMacEndAt = 2;
constexpr uint32_t kTypeAt = 12;
constexpr size_t kArpSenderAt = 28;
constexpr size_t kIpTargetAt = 30;
constexpr uint32_t kIpProtocolAt = 23;
// This offset holds if the IP header has no options.
constexpr uint32_t kUdpTargetAt = 36;
constexpr uint32_t kDhcpClientPort = 68;
// The bit in the first byte of a MAC address that marks broadcast and multicast.
constexpr uint32_t kGroupBit = 1;
constexpr auto kIsTaggedAt = static_cast<uint32_t>(SKF_AD_OFF + SKF_AD_VLAN_TAG_PRESENT);

template <typename Value>
void Set(int socket, int level, int option, const Value& value) {
  if (setsockopt(socket, level, option, &value, sizeof value) != 0) ThrowErrno("setsockopt");
}

// Accepts only untagged frames: ARP, UDP for DHCP clients, whose replies may be broadcast, those
// for `macs`, and with `hears_groups` those for any group. All other traffic stays in the kernel.
// One comparison for each address keeps the filters of hundreds within net.core.optmem_max, which
// is 20 KiB before Linux 6.8.
void Filter(int socket, const std::set<Mac>& macs, bool hears_groups) {
  const sock_filter accept = BPF_STMT(BPF_RET | BPF_K, kFrameBytesMax);
  const sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
  std::vector<sock_filter> code = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, kIsTaggedAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 1, 0),
      drop,
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, 0),
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, hears_groups ? kGroupBit : 0, 0, 1),
      accept,
      BPF_STMT(BPF_LD | BPF_H | BPF_ABS, kTypeAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_ARP, 5, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ETH_P_IP, 0, 5),
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, kIpProtocolAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, IPPROTO_UDP, 0, 3),
      BPF_STMT(BPF_LD | BPF_H | BPF_ABS, kUdpTargetAt),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kDhcpClientPort, 0, 1),
      accept,
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, kMacEndAt),
  };
  for (auto mac = macs.begin(); mac != macs.end();) {
    const auto count = std::min(std::distance(mac, macs.end()), kJumpMax);
    for (auto left = static_cast<uint8_t>(count); left > 0; left--, ++mac) {
      uint32_t end = 0;
      std::memcpy(&end, mac->data() + kMacEndAt, sizeof end);
      code.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ntohl(end), left, 0));
    }
    code.push_back(BPF_STMT(BPF_JMP | BPF_JA, 1));
    code.push_back(accept);
  }
  code.push_back(drop);
  const auto length = static_cast<uint16_t>(std::min<size_t>(code.size(), BPF_MAXINSNS + 1));
  Set(socket, SOL_SOCKET, SO_ATTACH_FILTER, sock_fprog{.len = length, .filter = code.data()});
}

packet_mreq MembershipOf(int index, const Mac& mac) {
  packet_mreq member{};
  member.mr_ifindex = index;
  member.mr_type = PACKET_MR_UNICAST;
  member.mr_alen = ETH_ALEN;
  std::ranges::copy(mac, member.mr_address);
  return member;
}

int OpenRaw(int family, int protocol) {
  const int opened = socket(family, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol);
  if (opened < 0) ThrowErrno("socket");
  return opened;
}

sockaddr AddressAt(const uint8_t* at) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  std::memcpy(&address.sin_addr, at, sizeof address.sin_addr);
  sockaddr any{};
  std::memcpy(&any, &address, sizeof address);
  return any;
}

}  // namespace

Card::Card(std::string name)
    : cable_(OpenRaw(AF_PACKET, 0)),  // receives nothing until it is bound
      machine_(OpenRaw(AF_INET, IPPROTO_RAW)),
      stop_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      name_(std::move(name)),
      index_(static_cast<int>(if_nametoindex(name_.c_str()))),
      received_(kOffloadBytes + kFrameBytesMax) {
  if (!stop_.valid()) ThrowErrno("eventfd");
  if (index_ == 0) ThrowErrno("if_nametoindex", name_);
  ifreq request{};
  name_.copy(request.ifr_name, IFNAMSIZ - 1);
  if (ioctl(cable_.get(), SIOCGIFHWADDR, &request) != 0) ThrowErrno("SIOCGIFHWADDR", name_);
  if (request.ifr_hwaddr.sa_family != ARPHRD_ETHER) {
    errno = ENOTSUP;
    ThrowErrno("SIOCGIFHWADDR", name_);
  }
  std::memcpy(machine_mac_.data(), request.ifr_hwaddr.sa_data, ETH_ALEN);

  Filter(cable_.get(), macs_, hears_groups_);
  Set(cable_.get(), SOL_PACKET, PACKET_VNET_HDR, 1);
  for (const int queue : {SO_RCVBUFFORCE, SO_SNDBUFFORCE}) {
    // This fails in a user namespace, where the default size is used.
    setsockopt(cable_.get(), SOL_SOCKET, queue, &kQueueBytes, sizeof kQueueBytes);
  }
  sockaddr_ll link{};
  link.sll_family = AF_PACKET;
  link.sll_protocol = htons(ETH_P_ALL);  // only ETH_P_ALL sees this machine's own frames
  link.sll_ifindex = index_;
  // SAFETY: bind(2) takes the address of any family as a sockaddr.
  if (bind(cable_.get(), reinterpret_cast<sockaddr*>(&link), sizeof link) != 0) ThrowErrno("bind");
}

void Card::SetMacs(const std::set<Mac>& macs, bool hears_groups) {
  std::erase_if(macs_, [&](const Mac& mac) {
    if (macs.contains(mac)) return false;
    const packet_mreq member = MembershipOf(index_, mac);
    // The membership has already ended if the interface is gone.
    setsockopt(cable_.get(), SOL_PACKET, PACKET_DROP_MEMBERSHIP, &member, sizeof member);
    return true;
  });
  for (const Mac& mac : macs) {
    if (macs_.contains(mac)) continue;
    Set(cable_.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, MembershipOf(index_, mac));
    macs_.insert(mac);
  }
  packet_mreq groups{};
  groups.mr_ifindex = index_;
  groups.mr_type = PACKET_MR_ALLMULTI;
  if (hears_groups && !hears_groups_) Set(cable_.get(), SOL_PACKET, PACKET_ADD_MEMBERSHIP, groups);
  if (!hears_groups && hears_groups_)
    setsockopt(cable_.get(), SOL_PACKET, PACKET_DROP_MEMBERSHIP, &groups, sizeof groups);
  hears_groups_ = hears_groups;
  Filter(cable_.get(), macs_, hears_groups_);
}

size_t Card::Send(std::span<const uint8_t> frame) {
  if (frame.size() < kIpTargetAt + sizeof(in_addr)) return 0;
  if (std::ranges::equal(frame.first(ETH_ALEN), machine_mac_)) return SendToMachine(frame);
  uint8_t finished[kOffloadBytes] = {};
  // SAFETY: writev(2) only reads.
  const iovec parts[] = {{finished, sizeof finished},
                         {const_cast<uint8_t*>(frame.data()), frame.size()}};
  return writev(cable_.get(), parts, 2) > 0;
}

// Linux looks for the IP header of a packet socket's frame at the interface's hard_header_len, and
// silently drops joined segments if it is not there. VLANs that are tagged in software and some USB
// cards have more than Ethernet's 14 bytes. No call returns that length, but packet_snd() in
// net/packet/af_packet.c adds it to the MTU, and checks a frame's size before its virtio_net_hdr.
// So this frame, which is one byte too long and has an invalid header, tells it and is never sent.
bool Card::CanOffload() const {
  ifreq request{};
  name_.copy(request.ifr_name, IFNAMSIZ - 1);
  if (ioctl(cable_.get(), SIOCGIFMTU, &request) != 0) return false;
  // The header asks for a checksum that starts at byte 65,535.
  std::vector<uint8_t> probe{1, 0, 0, 0, 0, 0, 0xff, 0xff, 0, 0};
  probe.resize(kOffloadBytes + ETH_HLEN + static_cast<size_t>(request.ifr_mtu) + 1);
  if (probe.size() > 0xffff) return false;
  return send(cable_.get(), probe.data(), probe.size(), 0) < 0 && errno == EMSGSIZE;
}

size_t Card::SendOffloaded(std::span<const uint8_t> frame) {
  return send(cable_.get(), frame.data(), frame.size(), 0) > 0;
}

// Delivers a frame to this machine, since no switch sends a frame back out of its source port. IP
// packets go through loopback. An ARP reply is put into the ARP cache, where it ages normally.
bool Card::SendToMachine(std::span<const uint8_t> frame) {
  if ((frame[kTypeAt] << 8 | frame[kTypeAt + 1]) == ETH_P_ARP) {
    arpreq entry{};
    entry.arp_pa = AddressAt(&frame[kArpSenderAt]);
    entry.arp_ha.sa_family = ARPHRD_ETHER;
    std::memcpy(entry.arp_ha.sa_data, &frame[ETH_ALEN], ETH_ALEN);
    entry.arp_flags = ATF_COM;
    name_.copy(entry.arp_dev, sizeof entry.arp_dev - 1);
    return ioctl(machine_.get(), SIOCSARP, &entry) == 0;
  }
  const sockaddr to = AddressAt(&frame[kIpTargetAt]);
  const auto packet = frame.subspan(ETH_HLEN);
  return sendto(machine_.get(), packet.data(), packet.size(), 0, &to, sizeof to) > 0;
}

bool Card::Receive(std::vector<uint8_t>* batch) {
  batch->clear();
  while (batch->empty()) {
    pollfd ready[2] = {{.fd = stop_.get(), .events = POLLIN, .revents = 0},
                       {.fd = cable_.get(), .events = POLLIN, .revents = 0}};
    if (poll(ready, 2, -1) < 0 && errno != EINTR) ThrowErrno("poll");
    if (ready[0].revents != 0) return false;
    while (batch->size() < kBatchBytes) {
      const ssize_t length = recv(cable_.get(), received_.data(), received_.size(), 0);
      // EINVAL means that a frame was dropped because the header cannot describe its offload.
      if (length < 0 && errno != EAGAIN && errno != EINVAL) ThrowErrno("recv", name_);
      if (length <= 0) break;
      for (const int shift : {24, 16, 8, 0})
        batch->push_back(static_cast<uint8_t>(length >> shift));
      batch->insert(batch->end(), received_.begin(), received_.begin() + length);
    }
  }
  return true;
}

void Card::Stop() { eventfd_write(stop_.get(), 1); }

}  // namespace mycelium
