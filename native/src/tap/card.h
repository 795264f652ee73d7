// A second network card on the cable of an interface, made of a packet socket (packet(7)).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "core/unique_fd.h"

namespace mycelium {

using Mac = std::array<uint8_t, 6>;

struct CardInit {
  // Of the interface.
  std::string name;
  Mac mac;
};

// Receives ARP and what is sent to its MAC address, by others and by this machine. It configures no
// address and no route, so nothing answers for it while this process does not run.
// One thread may receive while another sends.
class Card {
 public:
  // Throws SystemFailure.
  explicit Card(const CardInit& init);

  const std::string& name() const { return name_; }

  // Sends one frame, without a length before it. Returns 1 if the kernel took it, else 0.
  size_t Send(std::span<const uint8_t> frame);

  // As Tap::Receive, but each frame begins with a virtio_net_hdr: its checksum may be unfinished,
  // and it may stand for several. Throws SystemFailure when the interface goes down.
  bool Receive(std::vector<uint8_t>* batch);

  // Ends every Receive, now and later. From any thread.
  void Stop();

 private:
  bool SendToMachine(std::span<const uint8_t> frame);

  UniqueFd cable_;
  UniqueFd machine_;
  UniqueFd stop_;
  std::string name_;
  Mac machine_mac_{};
  std::vector<uint8_t> received_;
};

}  // namespace mycelium
