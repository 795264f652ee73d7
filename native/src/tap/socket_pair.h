// A pair of connected Unix stream sockets with larger buffers than Node can ask for.
#pragma once

#include <array>

#include "core/unique_fd.h"

namespace mycelium {

// Opens the pair. The second socket can queue `bytes` for the first, or without CAP_NET_ADMIN as
// many as net.core.wmem_max allows. Both are blocking. Throws SystemFailure.
std::array<UniqueFd, 2> OpenSocketPair(int bytes);

}  // namespace mycelium
