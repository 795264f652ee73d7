// Implements NativePacker and NativeUnpacker of packages/ram/src/addon.ts.
#pragma once

#include <napi.h>

namespace mycelium {

// Adds digestBlocks, Packer and Unpacker.
void InitPacking(Napi::Env env, Napi::Object exports);

}  // namespace mycelium
