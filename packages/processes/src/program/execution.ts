/** Runs a prepared module against the WASI host, synchronously and on the calling thread. */
import { createCipheriv } from 'node:crypto'
import { messageOf } from '@mycelium/interface/errors'
import type { ProgramFailure, ProgramInput, ProgramOutput, StartProgram } from '../core/program.ts'
import {
  CallFailure,
  type CallName,
  ERRNO,
  PARAMETERS,
  WAIT,
  WASI_MODULE,
} from '../core/wasi/abi.ts'
import { WasiHost, type WasiHostInit } from '../core/wasi/host.ts'
import { ProgramExit, type RandomStream } from '../core/wasi/process-calls.ts'
import type { HostState } from '../core/wasi/state.ts'
import { engine, type EngineMemory, type EngineModule } from './engine.ts'
import {
  MEMORY_IMPORT,
  PAGE_BYTES,
  type PreparedExports,
  preparedImportOf,
  readProgram,
  STACK_BYTES,
} from './prepared-format.ts'
import { decodeSnapshot, encodeSnapshot } from './snapshot-format.ts'

export type ExecutionInit = Parameters<StartProgram>[0]

/** A prepared module that the engine has compiled, for any number of runs. */
export interface CompiledProgram {
  readonly compiled: EngineModule
  readonly initialPageCount: number
}

interface RunInit extends WasiHostInit, Pick<ExecutionInit, 'seed' | 'snapshot'> {
  readonly module: Uint8Array | CompiledProgram
}

/** The surroundings of a program. Each method may block. */
export interface ExecutionPort {
  /** Returns the next input. */
  take(deadlineMs: number | undefined): ProgramInput
  /** Receives an output, whose bytes are valid only during the call. */
  emit(output: ProgramOutput): void
  captured(snapshot: Uint8Array<ArrayBuffer>): void
  failed(failure: ProgramFailure, message: string): void
  /** Says that the program's own code runs from now until the next `take`. */
  resumed(): void
  /** Receives the size of the memory and files when it has changed. */
  resized(memoryBytes: number): void
  /** Receives the files and streams as the program has left them, before the output `exit`. */
  exited?(state: HostState): void
}

/** The exit code of a trap, which a shell gives for SIGABRT. */
const TRAP_CODE = 134
/** Replicas compare the descriptions of traps, and the engine's own differ between its versions. */
const TRAPS: readonly (readonly [RegExp, string])[] = [
  [/unreachable/, 'unreachable instruction'],
  [/memory access|data segment/, 'memory access out of bounds'],
  [/by zero/, 'division by zero'],
  [/unrepresentable/, 'integer overflow'],
]
const OTHER_TRAP = 'invalid indirect call or table access'
/** Asyncify's header holds the current and the highest address of the unwound stack. */
const STACK_HEADER_BYTES = 8

/** Compiles a prepared module. It throws if that is invalid. */
export function compileProgram(bytes: Uint8Array): CompiledProgram {
  const declared = preparedImportOf(readProgram(bytes))?.memory
  if (declared === undefined) throw new Error('the module is not prepared')
  return { compiled: new engine.Module(bytes), initialPageCount: declared.min }
}

/**
 * Runs a program until it exits or fails.
 * @param loaded - is called when the module, the files and the snapshot are no longer needed
 */
export function execute(init: RunInit, port: ExecutionPort, loaded?: () => void): void {
  try {
    const execution = new Execution(init, port)
    loaded?.()
    execution.run()
  } catch (error) {
    const message = messageOf(error)
    if (error instanceof CallFailure) {
      port.failed(
        error.errno === ERRNO.nospc ? 'memory' : 'crash',
        `its files cannot be created: ${message}`,
      )
    } else if (error instanceof RangeError)
      port.failed(/stack/.test(message) ? 'stack' : 'memory', message)
    else port.failed('crash', message)
  }
}

class Execution {
  readonly #port: ExecutionPort
  readonly #bytesMax: number
  readonly #memory: EngineMemory
  readonly #exports: PreparedExports
  readonly #host: WasiHost
  /** The part of the memory that the program sees. */
  #visible = new Uint8Array(0)
  #fileBytes = -1
  /** The original content of the memory that Asyncify uses while it unwinds or rewinds. */
  #borrowed: Uint8Array | undefined

  constructor(init: RunInit, port: ExecutionPort) {
    const program = 'compiled' in init.module ? init.module : compileProgram(init.module)
    const snapshot = init.snapshot && decodeSnapshot(init.snapshot)
    const pageCount = snapshot?.pageCount ?? program.initialPageCount
    if (pageCount * PAGE_BYTES > init.memoryBytesMax) {
      throw new RangeError(`it starts with more than ${init.memoryBytesMax} bytes of memory`)
    }
    this.#port = port
    this.#bytesMax = init.memoryBytesMax
    this.#memory = new engine.Memory({
      initial: Math.max(pageCount, STACK_BYTES / PAGE_BYTES),
      maximum: Math.floor(Math.max(init.memoryBytesMax, STACK_BYTES) / PAGE_BYTES),
    })
    this.#exports = this.#instantiate(program.compiled)
    this.#exports.page_count.value = pageCount
    this.#visible = new Uint8Array(this.#memory.buffer, 0, pageCount * PAGE_BYTES)
    const deps = {
      memory: () => this.#visible,
      random: randomStream(init.seed),
      emit: (output: ProgramOutput) => port.emit(output),
    }
    this.#host = new WasiHost(deps, init, snapshot?.host)
    this.#account()
    if (snapshot === undefined) return
    const memory = new Uint8Array(this.#memory.buffer)
    memory.set(snapshot.globals)
    this.#exports.load_globals()
    snapshot.memory.copyTo(memory)
    this.#startRewind(snapshot.stack)
    this.#host.repeatOutputs()
  }

  run(): void {
    const exit = this.#runToExit()
    this.#account()
    this.#host.closeStreams()
    this.#port.exited?.(this.#host.state)
    this.#port.emit({ type: 'exit', ...exit })
  }

  #instantiate(compiled: EngineModule): PreparedExports {
    const calls = (Object.keys(PARAMETERS) as CallName[]).map(
      (name) => [name, (...args: (number | bigint)[]) => this.#call(name, args)] as const,
    )
    return new engine.Instance(compiled, {
      [WASI_MODULE]: Object.fromEntries(calls),
      [MEMORY_IMPORT.module]: { [MEMORY_IMPORT.name]: this.#memory },
    }).exports as PreparedExports
  }

  #runToExit(): { readonly code: number; readonly trap?: string } {
    try {
      for (;;) {
        this.#port.resumed()
        this.#exports._start()
        if (this.#borrowed === undefined) return { code: 0 }
        this.#capture(this.#borrowed)
      }
    } catch (cause) {
      if (cause instanceof ProgramExit) return { code: cause.code }
      if (!(cause instanceof engine.RuntimeError)) throw cause
      if (this.#borrowed !== undefined)
        throw new RangeError('its stack does not fit into a snapshot', { cause })
      if (this.#exports.is_exhausted.value !== 0)
        throw new RangeError('this machine has no more memory for it', { cause })
      const trap = TRAPS.find(([pattern]) => pattern.test(cause.message))?.[1] ?? OTHER_TRAP
      return { code: TRAP_CODE, trap }
    }
  }

  #call(name: CallName, args: readonly (number | bigint)[]): number {
    if (this.#borrowed !== undefined) this.#finishRewind(this.#borrowed)
    this.#account()
    for (;;) {
      const errno = this.#host.call(name, args)
      if (errno !== WAIT) {
        if (this.#host.fileBytes !== this.#fileBytes) this.#account()
        return errno
      }
      const input = this.#port.take(this.#host.deadlineMs)
      if (input.type === 'snapshot') {
        this.#startUnwind()
        return ERRNO.success // The program ignores this, and repeats the call after the rewind.
      }
      this.#port.resumed()
      this.#host.apply(input)
    }
  }

  /** Tells the host the memory's size and the module the files' size, as they share a limit. */
  #account(): void {
    const size = this.#exports.page_count.value * PAGE_BYTES
    const { fileBytes } = this.#host
    if (size === this.#visible.length && fileBytes === this.#fileBytes) return
    const { buffer } = this.#memory
    // Only a module that pretends to be prepared can grow the memory beyond what it admits.
    if (size + fileBytes > this.#bytesMax || buffer.byteLength > Math.max(size, STACK_BYTES)) {
      throw new RangeError('it has evaded its memory limit')
    }
    this.#visible = new Uint8Array(buffer, 0, size)
    this.#fileBytes = fileBytes
    this.#exports.pages_max.value = Math.floor((this.#bytesMax - fileBytes) / PAGE_BYTES)
    this.#port.resized(size + fileBytes)
  }

  #startUnwind(): void {
    const { buffer } = this.#memory
    this.#borrowed = new Uint8Array(buffer.slice(0, STACK_BYTES))
    const header = new DataView(buffer)
    header.setUint32(0, STACK_HEADER_BYTES, true)
    header.setUint32(4, STACK_BYTES, true)
    this.#exports.asyncify_start_unwind(0)
  }

  #capture(borrowed: Uint8Array): void {
    this.#exports.asyncify_stop_unwind()
    const memory = new Uint8Array(this.#memory.buffer)
    const stack = memory.slice(0, new DataView(memory.buffer).getUint32(0, true))
    const globals = memory.slice(0, this.#exports.save_globals())
    memory.set(borrowed.subarray(0, Math.max(stack.length, globals.length)))
    const pageCount = this.#exports.page_count.value
    this.#port.captured(
      encodeSnapshot({ pageCount, globals, stack, memory, host: this.#host.state }),
    )
    this.#startRewind(stack)
  }

  #startRewind(stack: Uint8Array): void {
    const memory = new Uint8Array(this.#memory.buffer)
    this.#borrowed = memory.slice(0, stack.length)
    memory.set(stack)
    this.#exports.asyncify_start_rewind(0)
  }

  #finishRewind(borrowed: Uint8Array): void {
    this.#exports.asyncify_stop_rewind()
    new Uint8Array(this.#memory.buffer).set(borrowed)
    this.#borrowed = undefined
  }
}

/** Returns the key stream of AES-256 in counter mode, with the seed as its key. */
function randomStream(seed: Uint8Array): RandomStream {
  return (target, blockIndex) => {
    const counter = Buffer.alloc(16)
    counter.writeBigUInt64BE(BigInt(blockIndex), 8)
    const cipher = createCipheriv('aes-256-ctr', seed, counter)
    for (let offset = 0; offset < target.length; offset += PAGE_BYTES) {
      const part = target.subarray(offset, offset + PAGE_BYTES)
      part.set(cipher.update(part.fill(0)))
    }
  }
}
