// Registers the `links` addon, whose interface is in packages/rhizomorph/src/addon.ts. It uses
// Node's own OpenSSL, and does not load if that lacks a needed symbol.
#include <fcntl.h>
#include <napi.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "links/loop.h"
#include "links/tls_context.h"
#include "links/tls_stream.h"
#include "ram/js_error.h"

namespace mycelium {
namespace {

std::string ReadText(const Napi::Object& object, const char* name) {
  const Napi::Value value = object.Get(name);
  if (!value.IsString()) {
    throw Napi::TypeError::New(object.Env(), std::string(name) + " must be a string");
  }
  return value.As<Napi::String>().Utf8Value();
}

using ContextHandle = Napi::External<std::shared_ptr<const TlsContext>>;

Napi::Value CreateContext(const Napi::CallbackInfo& info) {
  const Napi::Object init = info[0].ToObject();
  const TlsInit read{ReadText(init, "certificate"), ReadText(init, "privateKey"),
                     ReadText(init, "alpn"), ReadText(init, "ciphers")};
  auto context = OrThrowJs(info.Env(), [&] { return std::make_shared<const TlsContext>(read); });
  return ContextHandle::New(
      info.Env(), new std::shared_ptr<const TlsContext>(std::move(context)),
      [](Napi::Env, std::shared_ptr<const TlsContext>* handle) { delete handle; });
}

Napi::Value BytesToJs(Napi::Env env, const std::vector<uint8_t>& bytes) {
  return Napi::Buffer<uint8_t>::Copy(env, bytes.data(), bytes.size());
}

void CallBack(Napi::Env env, Napi::Function callback, std::nullptr_t*, std::nullptr_t*) {
  if (env != nullptr) callback.Call({});
}
using Teller = Napi::TypedThreadSafeFunction<std::nullptr_t, std::nullptr_t, CallBack>;

class StreamObject : public Napi::ObjectWrap<StreamObject> {
 public:
  static Napi::Function Define(Napi::Env env) {
    return DefineClass(
        env, "NativeTls",
        {InstanceMethod<&StreamObject::Take>("take"), InstanceMethod<&StreamObject::Write>("write"),
         InstanceMethod<&StreamObject::Free>("free"), InstanceMethod<&StreamObject::End>("end"),
         InstanceMethod<&StreamObject::Close>("close")});
  }

  explicit StreamObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<StreamObject>(info) {
    const Napi::Object init = info[0].ToObject();
    const int copy = fcntl(init.Get("fd").ToNumber().Int32Value(), F_DUPFD_CLOEXEC, 0);
    OrThrowJs(info.Env(), [&] {
      if (copy < 0) ThrowErrno("fcntl");
    });
    UniqueFd socket(copy);
    teller_ = Teller::New(info.Env(), info[1].As<Napi::Function>(), "links", 0, 1);
    const size_t blocks = init.Get("blocks").ToNumber().Uint32Value();
    const size_t block_bytes = init.Get("blockBytes").ToNumber().Uint32Value();
    stream_ = std::make_shared<TlsStream>(StreamInit{
        .context = *init.Get("context").As<ContextHandle>().Data(),
        .socket = std::move(socket),
        .is_server = init.Get("isServer").ToBoolean(),
        .exporter_label = ReadText(init, "exporterLabel"),
        .blocks = blocks,
        .block_bytes = block_bytes,
        .tell = [teller = teller_]() mutable { teller.NonBlockingCall(); },
    });
    ShareMemory(info, blocks * block_bytes);
    loop_ = &Loop::Next();
    name_ = loop_->Add(stream_);
    // Hooks run in reverse order, so this one runs before that of the thread-safe function.
    napi_add_env_cleanup_hook(info.Env(), EndNow, this);
  }

  ~StreamObject() override {
    if (stream_ != nullptr) LetGo();
  }

 private:
  // Closes the stream at environment teardown, before it and `teller_` are freed.
  static void EndNow(void* self) { static_cast<StreamObject*>(self)->Over(); }

  void LetGo() {
    napi_remove_env_cleanup_hook(Env(), EndNow, this);
    Over();
  }

  void Over() {
    stream_->Close();
    loop_->Wake(name_);
    stream_->WaitUntilOver();
    stream_.reset();  // closes the descriptor
    teller_.Release();
  }

  // Exposes the receive buffer as `memory`. It may outlive this object and the connection.
  void ShareMemory(const Napi::CallbackInfo& info, size_t bytes) {
    auto* kept = new std::shared_ptr<uint8_t[]>(stream_->memory());
    const auto let_go = [](Napi::Env, void*, std::shared_ptr<uint8_t[]>* memory) { delete memory; };
    info.This().As<Napi::Object>().Set(
        "memory", Napi::ArrayBuffer::New(info.Env(), kept->get(), bytes, let_go, kept));
  }

  Napi::Value Take(const Napi::CallbackInfo& info) {
    const Napi::Env env = info.Env();
    if (stream_ == nullptr) return env.Undefined();
    Report report = stream_->Take();
    Napi::Object taken = Napi::Object::New(env);
    Napi::Array filled = Napi::Array::New(env, report.filled.size() * 2);
    for (uint32_t index = 0; index < report.filled.size(); index++) {
      filled[index * 2] = Napi::Number::New(env, report.filled[index].block);
      filled[index * 2 + 1] = Napi::Number::New(env, report.filled[index].bytes);
    }
    taken.Set("filled", filled);
    taken.Set("written", Napi::Number::New(env, static_cast<double>(report.written)));
    taken.Set("hasEnded", Napi::Boolean::New(env, report.has_ended));
    if (report.opened) {
      taken.Set("certificate", BytesToJs(env, report.opened->certificate));
      taken.Set("exported", BytesToJs(env, report.opened->exported));
    }
    if (report.is_closed) {
      taken.Set("closed", Napi::String::New(env, report.error));
      LetGo();
    }
    return taken;
  }

  Napi::Value Write(const Napi::CallbackInfo& info) {
    if (stream_ == nullptr) return Napi::Boolean::New(info.Env(), false);
    const auto parts = info[0].As<Napi::Array>();
    std::vector<Part> read(parts.Length());
    for (uint32_t index = 0; index < read.size(); index++) {
      const auto bytes = parts.Get(index).As<Napi::Uint8Array>();
      read[index] = {bytes.Data(), bytes.ByteLength()};
    }
    if (stream_->Write(read)) return Napi::Boolean::New(info.Env(), true);
    loop_->Wake(name_);
    return Napi::Boolean::New(info.Env(), false);
  }

  void Free(const Napi::CallbackInfo& info) {
    if (stream_ == nullptr) return;
    if (stream_->Free(info[0].ToNumber().Uint32Value())) loop_->Wake(name_);
  }

  void End(const Napi::CallbackInfo&) {
    if (stream_ == nullptr) return;
    stream_->End();
    loop_->Wake(name_);
  }

  void Close(const Napi::CallbackInfo&) {
    if (stream_ == nullptr) return;
    stream_->Close();
    loop_->Wake(name_);
  }

  Teller teller_;
  std::shared_ptr<TlsStream> stream_;  // null once the close has been reported
  Loop* loop_ = nullptr;
  uint64_t name_ = 0;
};

Napi::Object Init(Napi::Env env, Napi::Object exports) {
  exports.Set("createContext", Napi::Function::New<CreateContext>(env, "createContext"));
  exports.Set("NativeTls", StreamObject::Define(env));
  return exports;
}

}  // namespace
}  // namespace mycelium

// NODE_API_MODULE needs a function outside the namespace.
static Napi::Object InitLinks(Napi::Env env, Napi::Object exports) {
  return mycelium::Init(env, exports);
}

NODE_API_MODULE(links, InitLinks)
