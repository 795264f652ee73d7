/** The program of a `TaskThread`. Its `workerData` is the nice value of guests. */
import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'

/** A compiled module: opaque, shared between threads by the engine. */
export type EngineModule = object & { readonly __engineModule: true }

/** The message that asks a thread to run a task. */
export interface ThreadJob {
  /** The compiled module, or its binary. */
  readonly module: EngineModule | Uint8Array
  readonly input: Uint8Array
  readonly outputBytesMax: number
}

/** The outcome of a job. `compiled` is set if the job carried the binary. */
export type ThreadReply =
  | { readonly kind: 'output'; readonly output: Uint8Array; readonly compiled?: EngineModule }
  /** The output exceeds the limit. */
  | { readonly kind: 'too-long'; readonly outputBytes: number }
  /** The input does not fit at the address that `alloc` returned. */
  | { readonly kind: 'no-room'; readonly inputBytesMax: number }
  | { readonly kind: 'trap'; readonly why: string }
  /** The engine rejected the module. */
  | { readonly kind: 'refused'; readonly why: string }
  /** This machine ran out of memory or stack. */
  | { readonly kind: 'exhausted'; readonly why: string }

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer }
  alloc(size: number): number
  run(pointer: number, length: number): bigint
}

interface Engine {
  readonly Module: new (bytes: Uint8Array) => EngineModule
  readonly Instance: new (module: EngineModule) => { readonly exports: Exports }
}

const { WebAssembly: engine } = globalThis as unknown as { readonly WebAssembly: Engine }

const why = (error: unknown): string => (error instanceof Error ? error.message : String(error))

/** Each run gets a fresh instance, so no state survives from the previous run. */
function instantiate(module: EngineModule): Exports | ThreadReply {
  try {
    return new engine.Instance(module).exports
  } catch (error) {
    // A trap in the start function, or data outside the memory, is the module's fault.
    return { kind: error instanceof RangeError ? 'exhausted' : 'trap', why: why(error) }
  }
}

function call(exports: Exports, { input, outputBytesMax }: ThreadJob): ThreadReply {
  let asked = `alloc(${input.length})`
  try {
    const pointer = exports.alloc(input.length) >>> 0
    asked = 'run'
    const inputBytesMax = exports.memory.buffer.byteLength - pointer
    if (input.length > inputBytesMax) {
      if (inputBytesMax > 0) return { kind: 'no-room', inputBytesMax }
      return { kind: 'trap', why: 'it wants its input outside of its memory' }
    }
    new Uint8Array(exports.memory.buffer, pointer, input.length).set(input)
    const result = BigInt.asUintN(64, exports.run(pointer, input.length))
    const outputBytes = Number(result & 0xffff_ffffn)
    if (outputBytes > outputBytesMax) return { kind: 'too-long', outputBytes }
    const outputAt = Number(result >> 32n)
    if (outputAt + outputBytes > exports.memory.buffer.byteLength) {
      return { kind: 'trap', why: 'its output lies outside of its memory' }
    }
    const view = new Uint8Array(exports.memory.buffer, outputAt, outputBytes)
    return { kind: 'output', output: view.slice() }
  } catch (error) {
    // Stack depth and memory for the output depend on the engine, so they are not traps.
    const kind = error instanceof RangeError ? 'exhausted' : 'trap'
    return { kind, why: `${why(error)} in ${asked}` }
  }
}

// A task ranks with the guests. On Linux, a priority belongs to the calling thread.
setPriority(Math.max(getPriority(), workerData as number))
parentPort?.on('message', (job: ThreadJob) => {
  let compiled: EngineModule | undefined
  if (job.module instanceof Uint8Array) {
    try {
      compiled = new engine.Module(job.module)
    } catch (error) {
      parentPort?.postMessage({ kind: 'refused', why: why(error) } satisfies ThreadReply)
      return
    }
  }
  const exports = instantiate(compiled ?? (job.module as EngineModule))
  const reply = 'kind' in exports ? exports : call(exports, job)
  if (reply.kind !== 'output') parentPort?.postMessage(reply)
  else {
    const whole = compiled === undefined ? reply : { ...reply, compiled }
    parentPort?.postMessage(whole, [reply.output.buffer as ArrayBuffer])
  }
})
