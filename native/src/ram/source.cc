#include "ram/source.h"

#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

#include "ram/addon_data.h"
#include "ram/memory.h"
#include "ram/tracker.h"
#include "ram/values.h"

namespace mycelium {

namespace {

// The largest memory whose scan counts as small work: 2 GiB, which takes the kernel a millisecond.
constexpr size_t kSmallScanPagesMax = size_t{1} << 19;

// True if a scan may run on the event loop. The tier `log` never may: its writer can be waiting for
// this very loop, as QEMU does for its disk.
bool ScansQuickly(const Source& source) {
  const bool by_kernel =
      source.tier() == TrackerTier::kAsync || source.tier() == TrackerTier::kSync;
  return by_kernel && source.pages() <= kSmallScanPagesMax;
}

Napi::Value RootToJs(Napi::Env env, uint64_t root) { return Napi::BigInt::New(env, root); }

CopyBound ReadCopyBound(const Napi::Value& options) {
  CopyBound bound;
  const Napi::Value part = OptionOf(options, "copiedPart");
  if (part.IsUndefined()) return bound;
  bound.part = part.IsNumber() ? part.As<Napi::Number>().DoubleValue() : -1;
  if (bound.part >= 0 && bound.part <= 1) return bound;
  throw Napi::RangeError::New(options.Env(), "options.copiedPart must be a number from 0 to 1");
}

}  // namespace

SourceObject::SourceObject(const Napi::CallbackInfo& info) : Napi::ObjectWrap<SourceObject>(info) {
  OrThrowJs(info.Env(), [&] {
    const MemoryObject& memory = MemoryObject::Require(info[0], "memory");
    const TrackerObject& tracker = TrackerObject::Require(info[1], "tracker");
    if (tracker.memory() != memory.core()) {
      throw std::invalid_argument("tracker must be one of the same memory");
    }
    tracker_slot_ = tracker.slot();
    may_block_ = OptionOf(info[2], "mayBlock").ToBoolean();
    state_->core = std::make_shared<Source>(memory.core(), tracker.core(), ReadCopyBound(info[2]),
                                            tracker.holes());
  });
}

// Runs one call at a time. It also excludes calls on the tracker, which a capture uses.
template <typename Work, typename Convert>
Napi::Value SourceObject::Run(Napi::Env env, Work work, Convert convert, bool is_small) {
  if (state_->core == nullptr) {
    return RejectedPromise(env, "ERR_RAM_CLOSED", "the source is closed");
  }
  return RunOnPool(
      env, {slot_, tracker_slot_},
      [core = state_->core, work = std::move(work)]() mutable { return work(*core); },
      std::move(convert), is_small);
}

bool SourceObject::MayBlock() const {
  return may_block_ && state_->core != nullptr && !IsAnyBusy({slot_, tracker_slot_});
}

const Source& SourceObject::RequireIdle(Napi::Env env) const {
  if (state_->core == nullptr) throw CodedError(env, "ERR_RAM_CLOSED", "the source is closed");
  if (slot_->busy()) {
    throw CodedError(env, "ERR_RAM_BUSY", "another call on this object is in progress");
  }
  return *state_->core;
}

Napi::Value SourceObject::Root(const Napi::CallbackInfo& info) {
  return RootToJs(info.Env(), state_->root);
}

Napi::Value SourceObject::Seed(const Napi::CallbackInfo& info) {
  std::optional<std::vector<uint64_t>> hashes;
  if (!info[0].IsUndefined()) hashes = ReadHashes(info[0], "hashes");
  return Run(
      info.Env(),
      [hashes = std::move(hashes)](Source& core) {
        const size_t pages = hashes ? core.SeedWith(*hashes) : core.Seed();
        return std::pair(pages, core.root());
      },
      [state = state_](Napi::Env env, std::pair<size_t, uint64_t> result) {
        state->root = result.second;
        return CountToJs(env, result.first);
      });
}

Napi::Value SourceObject::CountDirty(const Napi::CallbackInfo& info) {
  return Run(
      info.Env(), [](Source& core) { return core.CountDirty(); }, CountToJs,
      MayBlock() && ScansQuickly(*state_->core));
}

Napi::Value SourceObject::Capture(const Napi::CallbackInfo& info) {
  if (MayBlock() && ScansQuickly(*state_->core)) {
    std::optional<size_t> found;
    try {
      found = state_->core->Find();
    } catch (const std::exception&) {
      // The retry on the thread pool fails too, and reports the error.
    }
    if (found.has_value()) {
      const auto copy = [count = *found](Source& core) {
        core.CopyFound();
        return count;
      };
      return Run(info.Env(), copy, CountToJs, *found <= kSmallPagesMax);
    }
  }
  return Run(
      info.Env(), [](Source& core) { return core.Capture(); }, CountToJs);
}

Napi::Value SourceObject::StagedPages(const Napi::CallbackInfo& info) {
  return CountToJs(info.Env(), RequireIdle(info.Env()).staged_pages());
}

Napi::Value SourceObject::Encode(const Napi::CallbackInfo& info) {
  return Run(
      info.Env(),
      [options = ReadEncodeOptions(info[0])](Source& core) { return core.Encode(options); },
      [state = state_](Napi::Env env, Encoding encoding) {
        state->root = encoding.root;
        Napi::Object out = Napi::Object::New(env);
        out.Set("chunks", ChunksToJs(env, std::move(encoding.chunks)));
        out.Set("changed", PagesToJs(env, encoding.changed));
        out.Set("counts", CountsToJs(env, encoding.counts));
        out.Set("root", RootToJs(env, encoding.root));
        return out;
      },
      MayBlock() && state_->core->staged_pages() <= kSmallPagesMax);
}

Napi::Value SourceObject::Absorb(const Napi::CallbackInfo& info) {
  return Run(
      info.Env(),
      [](Source& core) {
        Absorption absorption = core.Absorb();
        return std::pair(std::move(absorption), core.root());
      },
      [state = state_](Napi::Env env, const std::pair<Absorption, uint64_t>& result) {
        state->root = result.second;
        Napi::Object out = Napi::Object::New(env);
        out.Set("found", CountToJs(env, result.first.found));
        out.Set("changed", PagesToJs(env, result.first.changed));
        return out;
      });
}

Napi::Value SourceObject::Hold(const Napi::CallbackInfo& info) {
  if (state_->core == nullptr) {
    return RejectedPromise(info.Env(), "ERR_RAM_CLOSED", "the source is closed");
  }
  return Run(
      info.Env(),
      [pages = ReadPages(info[0], state_->core->pages(), "pages")](Source& core) {
        core.Hold(pages);
        return true;
      },
      [](Napi::Env env, bool) { return env.Undefined(); });
}

Napi::Value SourceObject::EncodeShadow(const Napi::CallbackInfo& info) {
  if (state_->core == nullptr) {
    return RejectedPromise(info.Env(), "ERR_RAM_CLOSED", "the source is closed");
  }
  PageBitmap pages = ReadPages(info[0], state_->core->pages(), "pages");
  return Run(
      info.Env(),
      [pages = std::move(pages), options = ReadEncodeOptions(info[1])](Source& core) mutable {
        return core.EncodeShadow(std::move(pages), options);
      },
      [](Napi::Env env, ShadowEncoding encoding) {
        Napi::Object out = Napi::Object::New(env);
        if (encoding.chunk.has_value()) {
          out.Set("chunk", ChunkToJs(env, std::move(*encoding.chunk)));
        }
        out.Set("counts", CountsToJs(env, encoding.counts));
        out.Set("left", PagesToJs(env, encoding.left));
        return out;
      });
}

Napi::Value SourceObject::Trim(const Napi::CallbackInfo& info) {
  return Run(
      info.Env(), [](Source& core) { return core.Trim(); },
      [](Napi::Env env, std::unique_ptr<PageCache> old) {
        if (old != nullptr) env.GetInstanceData<AddonData>()->releases.Add(env, std::move(old));
        return env.Undefined();
      });
}

Napi::Value SourceObject::FreeBuffers(const Napi::CallbackInfo& info) {
  return Run(
      info.Env(),
      [](Source& core) {
        core.FreeBuffers();
        return true;
      },
      [](Napi::Env env, bool) { return env.Undefined(); });
}

Napi::Value SourceObject::ShadowHashes(const Napi::CallbackInfo& info) {
  return HashesToJs(info.Env(), RequireIdle(info.Env()).hashes());
}

Napi::Value SourceObject::ShadowPages(const Napi::CallbackInfo& info) {
  return PagesToJs(info.Env(), RequireIdle(info.Env()).ShadowPages());
}

void SourceObject::Close(const Napi::CallbackInfo& info) {
  if (state_->core == nullptr) return;
  // Release it on the thread pool, because unmapping gigabytes takes tens of milliseconds.
  const Napi::Env env = info.Env();
  env.GetInstanceData<AddonData>()->releases.Add(env, std::exchange(state_->core, nullptr));
}

void InitSource(Napi::Env env, Napi::Object exports) {
  const Napi::Function constructor = SourceObject::DefineClass(
      env, "NativeSource",
      {
          SourceObject::InstanceAccessor<&SourceObject::Root>("root"),
          SourceObject::InstanceMethod<&SourceObject::Seed>("seed"),
          SourceObject::InstanceMethod<&SourceObject::CountDirty>("countDirty"),
          SourceObject::InstanceMethod<&SourceObject::Capture>("capture"),
          SourceObject::InstanceMethod<&SourceObject::StagedPages>("stagedPages"),
          SourceObject::InstanceMethod<&SourceObject::Encode>("encode"),
          SourceObject::InstanceMethod<&SourceObject::Absorb>("absorb"),
          SourceObject::InstanceMethod<&SourceObject::Hold>("hold"),
          SourceObject::InstanceMethod<&SourceObject::EncodeShadow>("encodeShadow"),
          SourceObject::InstanceMethod<&SourceObject::Trim>("trim"),
          SourceObject::InstanceMethod<&SourceObject::FreeBuffers>("freeBuffers"),
          SourceObject::InstanceMethod<&SourceObject::ShadowHashes>("shadowHashes"),
          SourceObject::InstanceMethod<&SourceObject::ShadowPages>("shadowPages"),
          SourceObject::InstanceMethod<&SourceObject::Close>("close"),
      });
  env.GetInstanceData<AddonData>()->source = Napi::Persistent(constructor);
  exports.Set(
      "createSource",
      Napi::Function::New(
          env,
          [](const Napi::CallbackInfo& info) {
            return info.Env().GetInstanceData<AddonData>()->source.New({info[0], info[1], info[2]});
          },
          "createSource"));
}

}  // namespace mycelium
