#include "ram/packing.h"

#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/packer.h"
#include "ram/memory.h"
#include "ram/values.h"

namespace mycelium {

namespace {

// The largest message that is packed or unpacked on the event loop, in about 0.2 ms.
constexpr size_t kSmallMessageBytesMax = size_t{256} << 10;

// Copies the elements of an array of bytes, which need not be aligned.
template <typename Element>
std::vector<Element> ReadElements(const Napi::Value& value, const char* name) {
  const Napi::Uint8Array bytes = ReadBytes(value, name);
  std::vector<Element> elements(bytes.ByteLength() / sizeof(Element));
  if (elements.empty()) return elements;
  std::memcpy(elements.data(), bytes.Data(), elements.size() * sizeof(Element));
  return elements;
}

// The common part of both objects: a core that takes one call at a time.
template <typename Core>
class PackingEnd {
 protected:
  Core& RequireIdle(Napi::Env env) const {
    if (core_ == nullptr) throw CodedError(env, "ERR_RAM_CLOSED", "the packing has ended");
    if (slot_->busy()) throw CodedError(env, "ERR_RAM_BUSY", "another call is in progress");
    return *core_;
  }

  // Runs `work(core, input, output)` on the first two arguments.
  //
  // SAFETY: addon.ts requires the caller not to change or detach them until the promise settles.
  // The references keep them alive until then, and are released on the JavaScript thread.
  template <typename Work, typename Convert>
  Napi::Value Transform(const Napi::CallbackInfo& info, Work work, Convert convert) {
    RequireIdle(info.Env());
    Napi::Uint8Array input = ReadBytes(info[0], "input");
    Napi::Uint8Array output = ReadBytes(info[1], "output");
    return RunOnPool(
        info.Env(), {slot_},
        [core = core_, work = std::move(work), from = std::span(input.Data(), input.ByteLength()),
         to = std::span(output.Data(), output.ByteLength())] { return work(*core, from, to); },
        [convert, owners = std::pair(Napi::Persistent(input), Napi::Persistent(output))](
            Napi::Env env, const auto& result) { return convert(env, result); },
        output.ByteLength() <= kSmallMessageBytesMax);
  }

  std::shared_ptr<Core> core_;  // null once closed
  std::shared_ptr<CallSlot> slot_ = std::make_shared<CallSlot>();
};

class PackerObject : public Napi::ObjectWrap<PackerObject>, PackingEnd<Packer> {
 public:
  explicit PackerObject(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    const size_t pages = MemoryObject::Require(info[0], "memory").core()->pages();
    OrThrowJs(info.Env(), [&] { core_ = std::make_shared<Packer>(pages); });
  }

  Napi::Value Pack(const Napi::CallbackInfo& info) {
    auto work = [offsets = ReadElements<uint32_t>(info[2], "offsets")](
                    Packer& core, auto from, auto to) { return core.Pack(from, offsets, to); };
    return Transform(info, std::move(work), CountToJs);
  }

  Napi::Value PackRecords(const Napi::CallbackInfo& info) {
    const auto work = [](Packer& core, auto from, auto to) {
      return core.PackRecords(from, kChunkHeadBytes, to);
    };
    return Transform(info, work, CountToJs);
  }

  void SetBlocks(const Napi::CallbackInfo& info) {
    const auto blocks = ReadElements<uint32_t>(info[0], "blocks");
    const auto digests = ReadElements<Digest>(info[1], "digests");
    OrThrowJs(info.Env(), [&] { RequireIdle(info.Env()).SetBlocks(blocks, digests); });
  }

  void Commit(const Napi::CallbackInfo& info) { RequireIdle(info.Env()).Commit(); }

  void Forget(const Napi::CallbackInfo& info) {
    OrThrowJs(info.Env(), [&] { RequireIdle(info.Env()).Forget(); });
  }

  void ClearWindow(const Napi::CallbackInfo& info) { RequireIdle(info.Env()).ClearWindow(); }
  void Close(const Napi::CallbackInfo&) { core_.reset(); }
};

class UnpackerObject : public Napi::ObjectWrap<UnpackerObject>, PackingEnd<Unpacker> {
 public:
  explicit UnpackerObject(const Napi::CallbackInfo& info) : ObjectWrap(info) {
    auto memory = MemoryObject::Require(info[0], "memory").core();
    OrThrowJs(info.Env(), [&] { core_ = std::make_shared<Unpacker>(std::move(memory)); });
  }

  Napi::Value Unpack(const Napi::CallbackInfo& info) {
    return Transform(
        info, [](Unpacker& core, auto from, auto to) { return core.Unpack(from, to); },
        [](Napi::Env env, const std::vector<BlockPlace>& places) -> Napi::Value {
          auto numbers = Napi::Uint32Array::New(env, 2 * places.size());
          for (size_t index = 0; index < places.size(); ++index) {
            numbers[2 * index] = places[index].block;
            numbers[2 * index + 1] = places[index].offset;
          }
          return numbers;
        });
  }

  void ClearWindow(const Napi::CallbackInfo& info) { RequireIdle(info.Env()).ClearWindow(); }
  void Close(const Napi::CallbackInfo&) { core_.reset(); }
};

Napi::Value DigestBlocks(const Napi::CallbackInfo& info) {
  const Napi::Uint8Array bytes = ReadBytes(info[0], "bytes");
  const size_t count = bytes.ByteLength() / kPageBytes;
  auto digests = Napi::Uint8Array::New(info.Env(), count * sizeof(Digest));
  OrThrowJs(info.Env(), [&] {
    for (size_t index = 0; index < count; ++index) {
      const Digest digest = DigestBlock(bytes.Data() + index * kPageBytes);
      std::memcpy(digests.Data() + index * sizeof digest, &digest, sizeof digest);
    }
  });
  return digests;
}

}  // namespace

void InitPacking(Napi::Env env, Napi::Object exports) {
  exports.Set("digestBlocks", Napi::Function::New<DigestBlocks>(env, "digestBlocks"));
  exports.Set("Packer",
              PackerObject::DefineClass(
                  env, "NativePacker",
                  {
                      PackerObject::InstanceMethod<&PackerObject::Pack>("pack"),
                      PackerObject::InstanceMethod<&PackerObject::PackRecords>("packRecords"),
                      PackerObject::InstanceMethod<&PackerObject::SetBlocks>("setBlocks"),
                      PackerObject::InstanceMethod<&PackerObject::Commit>("commit"),
                      PackerObject::InstanceMethod<&PackerObject::Forget>("forget"),
                      PackerObject::InstanceMethod<&PackerObject::ClearWindow>("clearWindow"),
                      PackerObject::InstanceMethod<&PackerObject::Close>("close"),
                  }));
  exports.Set("Unpacker",
              UnpackerObject::DefineClass(
                  env, "NativeUnpacker",
                  {
                      UnpackerObject::InstanceMethod<&UnpackerObject::Unpack>("unpack"),
                      UnpackerObject::InstanceMethod<&UnpackerObject::ClearWindow>("clearWindow"),
                      UnpackerObject::InstanceMethod<&UnpackerObject::Close>("close"),
                  }));
}

}  // namespace mycelium
