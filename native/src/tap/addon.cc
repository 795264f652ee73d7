// Registers the `tap` addon, whose interface is in packages/gateway/src/addon.ts.
#include <napi.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "ram/js_error.h"
#include "tap/card.h"
#include "tap/isolated_tap.h"
#include "tap/socket_pair.h"
#include "tap/tap.h"

namespace mycelium {
namespace {

// The maximum number of batches queued for JavaScript. Further frames wait in the kernel's queue,
// which drops any excess, so the network slows down instead of memory filling up.
constexpr size_t kWaitingMax = 16;

// A Tap or a Card with its reader thread. Everything except that thread's loop runs on the
// JavaScript thread.
template <typename Device>
class OpenDevice {
 public:
  OpenDevice(Napi::Env env, const auto& init, const Napi::Function& deliver)
      : device_(std::make_unique<Device>(init)),
        deliver_(Napi::ThreadSafeFunction::New(env, deliver, "tap", kWaitingMax, 1)),
        thread_([this] { Read(); }) {}
  ~OpenDevice() { Close(); }

  // Returns the device, or null once it is closed.
  Device* device() { return device_.get(); }

  void Close() {
    if (device_ == nullptr) return;
    device_->Stop();
    deliver_.Abort();  // wakes the thread if it waits for JavaScript
    thread_.join();
    device_.reset();
  }

 private:
  void Read() {
    try {
      while (true) {
        auto batch = std::make_unique<std::vector<uint8_t>>();
        if (!device_->Receive(batch.get())) return;
        const auto give = [](Napi::Env env, Napi::Function deliver, std::vector<uint8_t>* frames) {
          const std::unique_ptr<std::vector<uint8_t>> owned(frames);
          deliver.Call({Napi::Buffer<uint8_t>::Copy(env, owned->data(), owned->size())});
        };
        if (deliver_.BlockingCall(batch.get(), give) != napi_ok) return;
        // SAFETY: `give` owns it now, and is called once.
        static_cast<void>(batch.release());
      }
    } catch (const std::exception& error) {
      // The interface was deleted.
      auto reason = std::make_unique<std::string>(error.what());
      const auto tell = [](Napi::Env env, Napi::Function deliver, std::string* text) {
        const std::unique_ptr<std::string> owned(text);
        deliver.Call({env.Undefined(), Napi::Error::New(env, *owned).Value()});
      };
      // SAFETY: `tell` owns it now, and is called once.
      if (deliver_.BlockingCall(reason.get(), tell) == napi_ok) static_cast<void>(reason.release());
    }
  }

  std::unique_ptr<Device> device_;
  Napi::ThreadSafeFunction deliver_;
  std::thread thread_;
};

int ToInteger(const Napi::Value& value, const char* name, int min, int max) {
  const double number = value.IsNumber() ? value.As<Napi::Number>().DoubleValue() : min - 1;
  if (!(number >= min && number <= max) || number != static_cast<int>(number)) {
    throw Napi::RangeError::New(value.Env(), std::string(name) + " must be " + std::to_string(min) +
                                                 " to " + std::to_string(max));
  }
  return static_cast<int>(number);
}

int ReadInteger(const Napi::Object& init, const char* name, int min, int max) {
  return ToInteger(init.Get(name), name, min, max);
}

std::string ReadString(const Napi::Object& init, const char* name) {
  const Napi::Value value = init.Get(name);
  if (!value.IsString()) {
    throw Napi::TypeError::New(init.Env(), std::string(name) + " must be a string");
  }
  return value.As<Napi::String>().Utf8Value();
}

Napi::Value Send(const Napi::CallbackInfo& info, auto* open, auto send) {
  const Napi::Env env = info.Env();
  if (!info[0].IsTypedArray() ||
      info[0].As<Napi::TypedArray>().TypedArrayType() != napi_uint8_array) {
    throw Napi::TypeError::New(env, "frames must be a Uint8Array");
  }
  const auto frames = info[0].As<Napi::Uint8Array>();
  if (open->device() == nullptr) return Napi::Number::New(env, 0);
  return OrThrowJs(env, [&] {
    const size_t taken = (open->device()->*send)({frames.Data(), frames.ByteLength()});
    return Napi::Number::New(env, static_cast<double>(taken));
  });
}

Mac ToMac(const Napi::Value& value) {
  Mac mac{};
  if (!value.IsTypedArray() || value.As<Napi::TypedArray>().ByteLength() != mac.size()) {
    throw Napi::TypeError::New(value.Env(), "mac must be 6 bytes");
  }
  std::copy_n(value.As<Napi::Uint8Array>().Data(), mac.size(), mac.begin());
  return mac;
}

Napi::Value SetMacs(const Napi::CallbackInfo& info, Card* card) {
  if (!info[0].IsArray()) throw Napi::TypeError::New(info.Env(), "macs must be an array");
  const auto given = info[0].As<Napi::Array>();
  std::set<Mac> macs;
  for (uint32_t at = 0; at < given.Length(); at++) macs.insert(ToMac(given.Get(at)));
  return OrThrowJs(info.Env(), [&] {
    if (card != nullptr) card->SetMacs(macs, info[1].ToBoolean());
    return info.Env().Undefined();
  });
}

Napi::Object ReadInit(const Napi::CallbackInfo& info) {
  if (!info[0].IsObject()) throw Napi::TypeError::New(info.Env(), "init must be an object");
  if (!info[1].IsFunction()) throw Napi::TypeError::New(info.Env(), "deliver must be a function");
  return info[0].As<Napi::Object>();
}

// Gives the descriptors to JavaScript, which has to close them.
Napi::Array Release(Napi::Env env, auto owned) {
  Napi::Array descriptors = Napi::Array::New(env, owned.size());
  for (uint32_t at = 0; at < owned.size(); at++) descriptors.Set(at, owned[at].release());
  return descriptors;
}

template <typename Device>
Napi::Value Open(const Napi::CallbackInfo& info, const auto& parameters) {
  Napi::Env env = info.Env();
  const auto open = OrThrowJs(env, [&] {
    return std::make_shared<OpenDevice<Device>>(env, parameters, info[1].As<Napi::Function>());
  });
  // When the environment ends without `close`, the thread must not outlive it.
  env.AddCleanupHook([open] { open->Close(); });
  Napi::Object face = Napi::Object::New(env);
  face.Set("name", Napi::String::New(env, open->device()->name()));
  face.Set("send", Napi::Function::New(env, [open](const Napi::CallbackInfo& call) {
             return Send(call, open.get(), &Device::Send);
           }));
  face.Set("close", Napi::Function::New(env, [open](const Napi::CallbackInfo&) { open->Close(); }));
  if constexpr (std::is_same_v<Device, Card>) {
    face.Set("canOffload", open->device()->CanOffload());
    face.Set("setMacs", Napi::Function::New(env, [open](const Napi::CallbackInfo& call) {
               return SetMacs(call, open->device());
             }));
    face.Set("sendOffloaded", Napi::Function::New(env, [open](const Napi::CallbackInfo& call) {
               return Send(call, open.get(), &Card::SendOffloaded);
             }));
  }
  if constexpr (std::is_same_v<Device, IsolatedTap>) {
    face.Set("listeners", Release(env, open->device()->TakeListeners()));
  }
  return face;
}

TapInit ReadTapInit(const Napi::Object& init) {
  return {
      .name = ReadString(init, "name"),
      .mtu = ReadInteger(init, "mtu", 68, 9000),
      .address = ReadString(init, "address"),
      .prefix_length = ReadInteger(init, "prefixLength", 0, 32),
  };
}

// openTap({ name, mtu, address, prefixLength }, deliver)
Napi::Value OpenTap(const Napi::CallbackInfo& info) {
  return Open<Tap>(info, ReadTapInit(ReadInit(info)));
}

// openIsolatedTap({ name, mtu, address, prefixLength, mac, ports }, deliver)
Napi::Value OpenIsolatedTap(const Napi::CallbackInfo& info) {
  const auto init = ReadInit(info);
  IsolatedTapInit parameters{.tap = ReadTapInit(init), .mac = ToMac(init.Get("mac")), .ports = {}};
  const Napi::Value value = init.Get("ports");
  if (!value.IsArray()) throw Napi::TypeError::New(info.Env(), "ports must be an array");
  const auto ports = value.As<Napi::Array>();
  for (uint32_t at = 0; at < ports.Length(); at++) {
    parameters.ports.push_back(static_cast<uint16_t>(ToInteger(ports.Get(at), "ports", 1, 65535)));
  }
  return Open<IsolatedTap>(info, parameters);
}

// openCard({ name }, deliver)
Napi::Value OpenCard(const Napi::CallbackInfo& info) {
  return Open<Card>(info, ReadString(ReadInit(info), "name"));
}

// openSocketPair({ bytes })
Napi::Value OpenPair(const Napi::CallbackInfo& info) {
  const Napi::Env env = info.Env();
  if (!info[0].IsObject()) throw Napi::TypeError::New(env, "init must be an object");
  const int bytes = ReadInteger(info[0].As<Napi::Object>(), "bytes", 1, 1 << 30);
  return Release(env, OrThrowJs(env, [bytes] { return OpenSocketPair(bytes); }));
}

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  exports.Set("openTap", Napi::Function::New<OpenTap>(env, "openTap"));
  exports.Set("openIsolatedTap", Napi::Function::New<OpenIsolatedTap>(env, "openIsolatedTap"));
  exports.Set("openCard", Napi::Function::New<OpenCard>(env, "openCard"));
  exports.Set("openSocketPair", Napi::Function::New<OpenPair>(env, "openSocketPair"));
  return exports;
}

}  // namespace
}  // namespace mycelium

// NODE_API_MODULE needs a function outside the namespace.
static Napi::Object InitTap(Napi::Env env, Napi::Object exports) {
  return mycelium::Init(env, exports);
}

NODE_API_MODULE(tap, InitTap)
