/** Runs a WASI command as a task: with all its input known, to its exit, on the calling thread. */
import { messageOf } from '@mycelium/interface/errors'
import type { CommandInit, CommandOutcome } from '@mycelium/tasks'
import { MalformedError } from '@mycelium/tasks/core'
import { STDERR, STDIN, STDOUT, WINDOW_BYTES } from '../constants.ts'
import type { ProgramEvent, ProgramFailure, ProgramInput, ProgramOutput } from '../core/program.ts'
import { ByteBuffer } from '../core/wasi/byte-buffer.ts'
import { filesIn } from '../core/wasi/file-system.ts'
import { ENTRY_BYTES } from '../core/wasi/limits.ts'
import type { HostState } from '../core/wasi/state.ts'
import { checkProgram } from '../program/check-program.ts'
import {
  type CompiledProgram,
  compileProgram,
  execute,
  type ExecutionPort,
} from '../program/execution.ts'
import { instrument, withSingleEntry } from '../program/instrument.ts'
import { PAGE_BYTES, preparedImportOf, readProgram } from '../program/prepared-format.ts'

/** The time at which every task starts, 2020-01-01 UTC. Some file formats refuse 1970. */
const START_MS = 1_577_836_800_000
/** The directory in the root whose files belong to the result. */
const OUT = 'out'
/** The largest module that V8 compiles. The caller bounds the original and the memory. */
const ENGINE_BYTES_MAX = 2 ** 30

/**
 * Makes a command deterministic and compiles it. A task takes no snapshots, so it needs no tool.
 * It throws the reason for a refusal.
 */
export function compileCommand(bytes: Uint8Array): CompiledProgram {
  const limits = { moduleBytesMax: ENGINE_BYTES_MAX, memoryBytesMax: Infinity }
  const { module } = checkProgram(bytes, limits)
  // One that only claims to be prepared could make honest workers sign different results.
  if (preparedImportOf(module) !== undefined)
    throw new MalformedError('it is prepared for a process; give the original module')
  const single = readProgram(withSingleEntry(module, ENGINE_BYTES_MAX))
  return compileProgram(instrument(single, ENGINE_BYTES_MAX))
}

/** Runs a command once. The outcome follows from the arguments, unless it is `exhausted`. */
export function runCommand(program: CompiledProgram, init: CommandInit): CommandOutcome {
  const { args, env, seed, memoryBytesMax } = init
  const neededBytes = init.files.reduce(
    (sum, { path, bytes }) => sum + bytes.length + path.split('/').length * ENTRY_BYTES,
    program.initialPageCount * PAGE_BYTES,
  )
  if (neededBytes > memoryBytesMax) {
    const why = `it starts with ${neededBytes} bytes of memory and files, over ${memoryBytesMax}`
    return { type: 'refused', why }
  }
  const port = new TaskPort(init)
  const files = [{ path: `/${OUT}` }, ...init.files]
  const fixed = { startMs: START_MS, listens: false, hasTerminal: false }
  execute({ ...fixed, module: program, files, args, env, seed, memoryBytesMax }, port, () =>
    port.started(),
  )
  return port.outcome ?? { type: 'exhausted', why: 'it ended without an exit' }
}

/** Gives a program its input, and collects its result. It never waits. */
class TaskPort implements ExecutionPort {
  outcome: CommandOutcome | undefined
  readonly #init: CommandInit
  readonly #output = new ByteBuffer()
  readonly #errors = new ByteBuffer()
  /** The end of each stream's output that the program does not yet know to be delivered. */
  readonly #undelivered = new Map<number, number>()
  readonly #files: { path: string; bytes: Uint8Array }[] = []
  #sentBytes = 0
  #isInputEnded = false
  #isStarted = false
  #nowMs = START_MS
  #peakBytes = 0

  constructor(init: CommandInit) {
    this.#init = init
  }

  started(): void {
    this.#isStarted = true
  }

  take(deadlineMs: number | undefined): ProgramInput {
    return { ...this.#nextEvent(deadlineMs), atMs: this.#nowMs }
  }

  emit(output: ProgramOutput): void {
    if (output.type === 'exit') {
      const [stdout, stderr] = [this.#output.bytes, this.#errors.bytes]
      const result = { exitCode: output.code, trap: output.trap ?? '', files: this.#files }
      this.outcome = { type: 'exited', ...result, stdout, stderr, peakBytes: this.#peakBytes }
    }
    if (output.type !== 'data') return
    const { stream, offset, bytes } = output
    this.#undelivered.set(stream, offset + bytes.length)
    if (stream === STDOUT) {
      this.#checkSize(offset + bytes.length)
      this.#output.append(bytes)
    } else if (stream === STDERR) {
      this.#errors.append(bytes)
      this.#errors.keepLast(this.#init.errorBytesMax)
    }
  }

  exited(state: HostState): void {
    const { filesMax, pathBytesMax } = this.#init
    let totalBytes = this.#output.size
    for (const file of filesIn(state, OUT)) {
      this.#checkSize((totalBytes += file.bytes.length))
      if (this.#files.push(file) > filesMax || Buffer.byteLength(file.path) > pathBytesMax) {
        const limits = `${filesMax} files, with paths of ${pathBytesMax} bytes`
        this.#end({ type: 'trapped', why: `/${OUT} may have at most ${limits}` })
      }
    }
  }

  failed(failure: ProgramFailure, why: string): void {
    const isOfTask = failure === 'crash' && !this.#isStarted
    this.outcome ??= { type: isOfTask ? 'refused' : 'exhausted', why }
  }

  resized(memoryBytes: number): void {
    this.#peakBytes = Math.max(this.#peakBytes, memoryBytes)
  }

  captured(): void {}

  resumed(): void {}

  /** Time passes only when nothing else can happen, and then at once, so a sleep costs nothing. */
  #nextEvent(deadlineMs: number | undefined): ProgramEvent {
    for (const [stream, offset] of this.#undelivered) {
      this.#undelivered.delete(stream)
      return { type: 'delivered', stream, offset }
    }
    const bytes = this.#init.stdin.subarray(this.#sentBytes, this.#sentBytes + WINDOW_BYTES)
    this.#sentBytes += bytes.length
    if (bytes.length > 0) return { type: 'data', stream: STDIN, bytes }
    if (!this.#isInputEnded) {
      this.#isInputEnded = true
      return { type: 'end', stream: STDIN }
    }
    this.#nowMs = deadlineMs ?? this.#end({ type: 'trapped', why: 'it waits forever' })
    return { type: 'time' }
  }

  #checkSize(outputBytes: number): void {
    if (outputBytes > this.#init.outputBytesMax) this.#end({ type: 'too-long', outputBytes })
  }

  /** Unwinds the program, which cannot catch an exception. */
  #end(outcome: CommandOutcome): never {
    this.outcome = outcome
    throw new Error(outcome.type)
  }
}

/** Returns the outcome for an error of {@link compileCommand}. */
export function refusalOf(error: unknown): CommandOutcome {
  return { type: error instanceof RangeError ? 'exhausted' : 'refused', why: messageOf(error) }
}
