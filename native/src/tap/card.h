// A virtual network card on the LAN of an existing interface, built on a packet socket (packet(7)).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/unique_fd.h"

namespace mycelium {

using Mac = std::array<uint8_t, 6>;

// Receives ARP, UDP for DHCP clients, and the frames that other machines or this one send to its
// MAC addresses. It configures no address or route, so nothing responds for it unless this process
// runs. One thread may receive while another sends.
class Card {
 public:
  // Opens it on an existing interface, without a MAC address. Throws SystemFailure.
  explicit Card(std::string name);

  // Replaces its MAC addresses. Frames for others with the same last four bytes arrive too.
  // With `hears_groups`, so do all broadcast and multicast frames. Throws SystemFailure.
  void SetMacs(const std::set<Mac>& macs, bool hears_groups);

  const std::string& name() const { return name_; }

  // Sends one frame, without a length prefix. Returns 1 if the kernel accepted it, or else 0.
  size_t Send(std::span<const uint8_t> frame);

  // Returns true if the kernel is known to split joined segments correctly on this interface.
  bool CanOffload() const;

  // Like Send, but the frame starts with a virtio_net_hdr, and cannot reach this machine.
  size_t SendOffloaded(std::span<const uint8_t> frame);

  // Like Tap::Receive, but each frame starts with a virtio_net_hdr: its checksum may be incomplete,
  // and it may be several coalesced segments. Throws SystemFailure when the interface goes down.
  bool Receive(std::vector<uint8_t>* batch);

  // Makes current and future calls of Receive return false. It is thread-safe.
  void Stop();

 private:
  bool SendToMachine(std::span<const uint8_t> frame);

  UniqueFd cable_;
  UniqueFd machine_;
  UniqueFd stop_;
  std::string name_;
  int index_;
  Mac machine_mac_{};
  std::set<Mac> macs_;
  bool hears_groups_ = false;
  std::vector<uint8_t> received_;
};

}  // namespace mycelium
