// Registers the `storage` addon, whose interface is in packages/storage/src/native/addon.ts. It
// uses Node's own OpenSSL and zlib, and does not load if they lack a needed symbol.
#include <fcntl.h>
#include <napi.h>

#include "ram/js_error.h"
#include "storage/borrowed_image.h"
#include "storage/front.h"
#include "storage/lane.h"

namespace mycelium::storage {
namespace {

using Info = const Napi::CallbackInfo&;
using Napi::Value;

uint64_t WholeOf(const Value& value) {
  const int64_t number = value.As<Napi::Number>().Int64Value();
  if (number < 0) throw std::invalid_argument("number must not be negative");
  return number;
}

template <typename T>
std::span<T> SpanOf(const Value& value) {
  auto array = value.As<Napi::TypedArrayOf<T>>();
  if (array.ElementSize() != sizeof(T)) throw std::invalid_argument("array is of another type");
  return {array.Data(), array.ElementLength()};
}

UniqueFd Duplicate(const Value& fd) {
  UniqueFd copy(fcntl(fd.As<Napi::Number>().Int32Value(), F_DUPFD_CLOEXEC, 0));
  if (!copy.valid()) ThrowErrno("fcntl");
  return copy;
}

template <typename Range, typename Convert = std::identity>
Napi::Array ArrayOf(Napi::Env env, const Range& range, Convert convert = {}) {
  Napi::Array array = Napi::Array::New(env);
  uint32_t index = 0;
  for (const auto& one : range) array.Set(index++, convert(one));
  return array;
}

template <typename T>
std::shared_ptr<T> Named(Loop& loop, const Value& name) {
  auto found = loop.Find<T>(WholeOf(name));
  if (found == nullptr) throw std::invalid_argument("name is not known");
  return found;
}

Value TakeTold(Loop& loop, Info info) { return ArrayOf(info.Env(), loop.TakeTold()); }
uint64_t Answered(Loop& loop, Info) { return loop.answered; }
void Remove(Loop& loop, Info info) { loop.Remove(WholeOf(info[0])); }
bool IsClosed(Loop& loop, Info info) { return Named<Stream>(loop, info[0])->is_closed(); }
bool IsIdle(Loop& loop, Info info) { return Named<OwnerLane>(loop, info[0])->is_idle(); }

void AddCopyLane(Loop& loop, Info info) {
  loop.Add(WholeOf(info[0]),
           std::make_shared<CopyLane>(loop, Duplicate(info[1]), SpanOf<uint8_t>(info[2]),
                                      info[3].As<Napi::String>()));
}

void AddOwnerLane(Loop& loop, Info info) {
  loop.Add(WholeOf(info[0]),
           std::make_shared<OwnerLane>(loop, Duplicate(info[1]), SpanOf<uint8_t>(info[2])));
}

void AddLoan(Loop& loop, Info info) {
  loop.Add(WholeOf(info[0]),
           std::make_shared<BorrowedImage>(loop, Duplicate(info[1]), WholeOf(info[2]),
                                           info[3].As<Napi::String>()));
}

Value TakeWants(Loop& loop, Info info) {
  return ArrayOf(info.Env(), Named<BorrowedImage>(loop, info[0])->TakeWants());
}

void Grant(Loop& loop, Info info) {
  Named<BorrowedImage>(loop, info[0])
      ->Grant(static_cast<uint32_t>(WholeOf(info[1])), SpanOf<uint32_t>(info[2]),
              SpanOf<uint32_t>(info[3]));
}

Value TakeOld(Loop& loop, Info info) {
  const auto loan = Named<BorrowedImage>(loop, info[0]);
  return ArrayOf(info.Env(), loan->TakeOld(SpanOf<uint8_t>(info[1])));
}

void GrantSaves(Loop& loop, Info info) {
  const auto loan = Named<BorrowedImage>(loop, info[0]);
  for (const uint32_t block : SpanOf<uint32_t>(info[1])) {
    loan->Grant(block * BorrowedImage::kWants + BorrowedImage::kSave, {});
  }
}

bool EndLoan(Loop& loop, Info info) {
  const auto loan = Named<BorrowedImage>(loop, info[0]);
  loan->Close();
  return loan->is_over();
}

bool HasFlushFailed(Loop& loop, Info info) {
  return Named<BorrowedImage>(loop, info[0])->has_flush_failed();
}

Value SumsOf(Loop& loop, Info info) {
  const auto& page =
      Named<BorrowedImage>(loop, info[0])->pages().at(static_cast<uint32_t>(WholeOf(info[1])));
  auto sums = Napi::Uint32Array::New(info.Env(), page.size());
  std::copy(page.begin(), page.end(), sums.Data());
  return sums;
}

void AddFront(Loop& loop, Info info) { loop.Add(WholeOf(info[0]), std::make_shared<Front>(loop)); }
void Hold(Loop& loop, Info info) { Named<Front>(loop, info[0])->Hold(); }

const char* StateOf(Loop& loop, Info info) {
  const auto front = Named<Front>(loop, info[0]);
  if (front->delegation() != nullptr) return "serving";
  return front->IsDrained() ? "drained" : front->is_busy() ? "busy" : "quiet";
}

void Serve(Loop& loop, Info info) {
  const auto terms = info[1].As<Napi::Object>();
  DelegationInit init{.loan = WholeOf(terms["loan"]),
                      .size_bytes = WholeOf(terms["sizeBytes"]),
                      .piece_bytes = WholeOf(terms["pieceBytes"]),
                      .log_bytes_max = WholeOf(terms["logBytesMax"]),
                      .until_ms = terms.Get("untilMs").As<Napi::Number>(),
                      .replicas = {},
                      .key = SpanOf<uint8_t>(terms["key"])};
  const auto replicas = terms.Get("replicas").As<Napi::Array>();
  for (uint32_t at = 0; at < replicas.Length(); at++) {
    init.replicas.push_back(Named<Replica>(loop, replicas[at]));
  }
  Named<Front>(loop, info[0])->Serve(init);
}

double Extend(Loop& loop, Info info) {
  Delegation* delegation = Named<Front>(loop, info[0])->delegation();
  if (delegation == nullptr) return 0;
  delegation->Extend(info[1].As<Napi::Number>());
  double waited_ms = 0;
  for (const auto& copy : delegation->copies()) waited_ms = std::max(waited_ms, copy.WaitedMs());
  return waited_ms;
}

uint64_t TakeWritten(Loop& loop, Info info) { return Named<Front>(loop, info[0])->TakeWritten(); }

// Ends a delegation and returns its state. The log is returned in one buffer, because thousands of
// small ones would take ten times as long.
Value Recall(Loop& loop, Info info) {
  const Napi::Env env = info.Env();
  const auto delegation = Named<Front>(loop, info[0])->Recall();
  if (delegation == nullptr) return env.Undefined();
  const auto& log = delegation->log();
  size_t size = 0;
  for (const auto& change : log) size += change.bytes.size;
  const auto bytes = Napi::Buffer<uint8_t>::New(env, size);
  uint8_t* to = bytes.Data();
  for (const auto& change : log) to = std::copy_n(change.bytes.data(), change.bytes.size, to);
  Napi::Object account = Napi::Object::New(env);
  account.Set("bytes", bytes);
  account.Set("offsets", ArrayOf(env, log, [](const auto& change) { return change.offset; }));
  account.Set("lengths", ArrayOf(env, log, [](const auto& change) { return change.bytes.size; }));
  account.Set("regions", ArrayOf(env, delegation->touched()));
  account.Set("copies", ArrayOf(env, delegation->copies(), [&](const Delegation::Copy& copy) {
                Napi::Object one = Napi::Object::New(env);
                one.Set("applied", copy.applied - delegation->forgotten());
                one.Set("durable", copy.durable - delegation->forgotten());
                one.Set("waitedMs", copy.WaitedMs());
                return one;
              }));
  return account;
}

void AddClient(Loop& loop, Info info) {
  const auto given = info[2].As<Napi::Object>();
  const Client::Init init{.front = Named<Front>(loop, given["front"]),
                          .is_structured = given.Get("isStructured").ToBoolean(),
                          .received = SpanOf<uint8_t>(given["received"]),
                          .unsent = SpanOf<uint8_t>(given["unsent"])};
  const auto client = std::make_shared<Client>(loop, Duplicate(info[1]), init);
  loop.Add(WholeOf(info[0]), client);
  init.front->Join(client);
}

Value TakePassed(Loop& loop, Info info) {
  const auto client = Named<Client>(loop, info[0]);
  if (client->is_exhausted()) return info.Env().Null();
  const auto bytes = client->TakePassed();
  if (bytes.empty()) return info.Env().Undefined();
  return Napi::Buffer<uint8_t>::Copy(info.Env(), bytes.data(), bytes.size());
}

void Reply(Loop& loop, Info info) { Named<Client>(loop, info[0])->Reply(SpanOf<uint8_t>(info[1])); }
bool HasSent(Loop& loop, Info info) {
  return Named<Client>(loop, info[0])->HasSent(WholeOf(info[1]));
}
double Now(Loop&, Info) { return NowMs(); }
void Trim(Loop& loop, Info) { loop.pool.Trim(); }

void CallBack(Napi::Env env, Napi::Function callback, std::nullptr_t*, std::nullptr_t*) {
  if (env != nullptr) callback.Call({});
}
using Teller = Napi::TypedThreadSafeFunction<std::nullptr_t, std::nullptr_t, CallBack>;

class LoopObject : public Napi::ObjectWrap<LoopObject> {
 public:
  static Napi::Function Define(Napi::Env env) {
    return DefineClass(env, "NativeLoop",
                       {InstanceMethod<&LoopObject::Stop>("stop"),
                        Method<TakeTold>("takeTold"),
                        Method<Answered>("answered"),
                        Method<Now>("now"),
                        Method<Trim>("trim"),
                        Method<Remove>("remove"),
                        Method<IsClosed>("isClosed"),
                        Method<IsIdle>("isIdle"),
                        Method<AddOwnerLane>("addOwnerLane"),
                        Method<AddCopyLane>("addCopyLane"),
                        Method<AddLoan>("addLoan"),
                        Method<TakeWants>("takeWants"),
                        Method<Grant>("grant"),
                        Method<TakeOld>("takeOld"),
                        Method<GrantSaves>("grantSaves"),
                        Method<EndLoan>("endLoan"),
                        Method<HasFlushFailed>("hasFlushFailed"),
                        Method<SumsOf>("sumsOf"),
                        Method<AddFront>("addFront"),
                        Method<Hold>("hold"),
                        Method<StateOf>("stateOf"),
                        Method<Serve>("serve"),
                        Method<Extend>("extend"),
                        Method<TakeWritten>("takeWritten"),
                        Method<Recall>("recall"),
                        Method<AddClient>("addClient"),
                        Method<TakePassed>("takePassed"),
                        Method<Reply>("reply"),
                        Method<HasSent>("hasSent")});
  }

  explicit LoopObject(Info info) : Napi::ObjectWrap<LoopObject>(info) {
    loop_ = OrThrowJs(info.Env(), [this] {
      return std::make_unique<Loop>([this] { teller_.NonBlockingCall(); });
    });
    teller_ = Teller::New(info.Env(), info[0].As<Napi::Function>(), "storage", 0, 1);
    // Hooks run in reverse order, so this one runs before that of the thread-safe function.
    napi_add_env_cleanup_hook(info.Env(), End, this);
  }

  ~LoopObject() override { LetGo(); }

 private:
  template <auto kBody>
  static PropertyDescriptor Method(const char* name) {
    return InstanceMethod(name, &LoopObject::Locked, napi_default,
                          const_cast<Body*>(&kConverted<kBody>));
  }

  using Body = Napi::Value (*)(Loop&, Info);
  template <auto kBody>
  static constexpr Body kConverted = [](Loop& loop, Info info) -> Napi::Value {
    if constexpr (std::is_void_v<decltype(kBody(loop, info))>) {
      kBody(loop, info);
      return info.Env().Undefined();
    } else {
      return Napi::Value::From(info.Env(), kBody(loop, info));
    }
  };

  Napi::Value Locked(Info info) {
    return OrThrowJs(info.Env(), [&] {
      if (loop_ == nullptr) throw std::runtime_error("the loop was stopped");
      const auto lock = loop_->Lock();
      // SAFETY: `Method` stored a Body as the callback's data.
      return (*static_cast<const Body*>(info.Data()))(*loop_, info);
    });
  }

  void Stop(Info) { LetGo(); }

  void LetGo() {
    if (loop_ == nullptr) return;
    napi_remove_env_cleanup_hook(Env(), End, this);
    End(this);
  }

  static void End(void* self) {
    static_cast<LoopObject*>(self)->loop_.reset();
    static_cast<LoopObject*>(self)->teller_.Release();
  }

  Teller teller_;
  std::unique_ptr<Loop> loop_;
};

void Probe(Info info) {
  OrThrowJs(info.Env(), [] { Ring().Enter(0); });
}

}  // namespace
}  // namespace mycelium::storage

static Napi::Object InitStorage(Napi::Env env, Napi::Object exports) {
  exports.Set("probe", Napi::Function::New<mycelium::storage::Probe>(env, "probe"));
  exports.Set("NativeLoop", mycelium::storage::LoopObject::Define(env));
  return exports;
}

NODE_API_MODULE(storage, InitStorage)
