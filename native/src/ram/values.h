// Validated conversions between JavaScript values and the core's types.
#pragma once

#include <napi.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/chunk_writer.h"
#include "core/page_bitmap.h"

namespace mycelium {

// All Read* functions throw Napi::TypeError or Napi::RangeError, with the name of the argument.

Napi::Uint8Array ReadBytes(const Napi::Value& value, const char* name);
// Reads a bigint in 0 .. 2^64 - 1.
uint64_t ReadU64(const Napi::Value& value, const char* name);
// Returns one option, or undefined if `options` is undefined.
Napi::Value OptionOf(const Napi::Value& options, const char* name);
// Reads { lz4, chunkBytesMax }.
EncodeOptions ReadEncodeOptions(const Napi::Value& value);
// Reads a page bitmap. It must have exactly the bytes that `pages` needs, and no bit set beyond.
PageBitmap ReadPages(const Napi::Value& value, size_t pages, const char* name);
// Reads page hashes of 8 bytes each.
std::vector<uint64_t> ReadHashes(const Napi::Value& value, const char* name);

Napi::Value PagesToJs(Napi::Env env, const PageBitmap& pages);
Napi::Value HashesToJs(Napi::Env env, std::span<const uint64_t> hashes);
Napi::Value CountsToJs(Napi::Env env, const EncodingCounts& counts);
// Converts a chunk without copying. JavaScript takes ownership of its bytes.
Napi::Value ChunkToJs(Napi::Env env, Chunk chunk);
Napi::Value ChunksToJs(Napi::Env env, std::vector<Chunk> chunks);

inline Napi::Value CountToJs(Napi::Env env, size_t count) {
  return Napi::Number::New(env, static_cast<double>(count));
}

}  // namespace mycelium
