// Implements NativeImage of packages/ram/src/addon.ts.
#pragma once

#include <napi.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "core/image.h"
#include "ram/promise_worker.h"

namespace mycelium {

class ImageObject : public Napi::ObjectWrap<ImageObject> {
 public:
  // createImage(memory, options?)
  explicit ImageObject(const Napi::CallbackInfo& info);

 private:
  // The state shared with pending work, which may outlive this object. Only the JavaScript thread
  // accesses these fields directly.
  struct State {
    std::shared_ptr<Memory> memory;  // null once closed
    std::shared_ptr<Image> core;     // null before open and after close
    uint64_t root = 0;
    size_t staged_pages = 0;
  };
  // The buffer into which `stage` copies. It is reused, because fresh memory costs more than the
  // copy. The running call owns it.
  using Payload = std::vector<uint8_t>;
  std::shared_ptr<Payload> TakePayload(const Napi::Uint8Array& bytes);

  friend void InitImage(Napi::Env env, Napi::Object exports);

  template <typename Work, typename Convert>
  Napi::Value Run(Napi::Env env, Work work, Convert convert, bool is_small = false);
  // Returns the error code and message for an image that is closed or not yet open.
  std::pair<const char*, const char*> Absence() const;
  Image& RequireIdle(Napi::Env env) const;

  Napi::Value Open(const Napi::CallbackInfo& info);
  Napi::Value Root(const Napi::CallbackInfo& info);
  Napi::Value StagedPages(const Napi::CallbackInfo& info);
  Napi::Value Stage(const Napi::CallbackInfo& info);
  Napi::Value Fill(const Napi::CallbackInfo& info);
  Napi::Value Apply(const Napi::CallbackInfo& info);
  void Discard(const Napi::CallbackInfo& info);
  Napi::Value Hashes(const Napi::CallbackInfo& info);
  void Close(const Napi::CallbackInfo& info);

  std::shared_ptr<State> state_ = std::make_shared<State>();
  std::shared_ptr<CallSlot> slot_ = std::make_shared<CallSlot>();
  std::shared_ptr<Payload> payload_ = std::make_shared<Payload>();
  bool may_block_ = false;
};

// Adds createImage.
void InitImage(Napi::Env env, Napi::Object exports);

}  // namespace mycelium
