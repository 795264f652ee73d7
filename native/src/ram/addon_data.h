// The addon's state for one environment (main thread or worker). Nothing is static.
#pragma once

#include <napi.h>

#include "ram/pending_releases.h"

namespace mycelium {

struct TrackerMade;

struct AddonData {
  Napi::FunctionReference memory;
  Napi::FunctionReference tracker;
  Napi::FunctionReference source;
  Napi::FunctionReference image;
  // The argument of the NativeTracker constructor. It is set only while openTracker calls that, so
  // scripts cannot construct one.
  TrackerMade* tracker_made = nullptr;
  // The closed trackers and sources, which may still watch their memory.
  PendingReleases releases;
};

}  // namespace mycelium
