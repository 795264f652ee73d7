import { STDERR, STDIN, STDOUT } from '../../constants.ts'
import type { ProgramEvent, ProgramInit, ProgramOutput } from '../program.ts'
import {
  CallFailure,
  type CallName,
  type Calls,
  DIRECTORY_RIGHTS,
  ERRNO,
  RIGHT,
  SOCKET_RIGHTS,
  STREAM_RIGHTS,
  WAIT,
} from './abi.ts'
import type { CallContext } from './call-context.ts'
import { descriptorCalls } from './descriptor-calls.ts'
import { Descriptors } from './descriptors.ts'
import { fileCalls } from './file-calls.ts'
import { FileSystem } from './file-system.ts'
import { GuestMemory } from './guest-memory.ts'
import { pathCalls } from './path-calls.ts'
import { pollCall } from './poll-call.ts'
import { processCalls, type RandomStream } from './process-calls.ts'
import { emptyState, type HostState, TARGET } from './state.ts'
import { streamCalls } from './stream-calls.ts'
import { Streams } from './streams.ts'

const NS_PER_MS = 1_000_000n
/** `LISTEN_FDS` is systemd's convention, which counts sockets from descriptor 3. */
const LISTENER_ENV: readonly string[] = ['LISTEN_FD=3', 'LISTEN_FDS=1']

export interface WasiHostDeps {
  /** Returns the program's whole memory. */
  readonly memory: () => Uint8Array
  readonly random: RandomStream
  /** Receives an output, whose bytes are valid only during the call. */
  readonly emit: (output: ProgramOutput) => void
}

export interface WasiHostInit extends Omit<ProgramInit, 'module' | 'seed' | 'computeMsMax'> {
  /**
   * True if the standard outputs are terminals. Compressors refuse to write to those.
   * @default true
   */
  readonly hasTerminal?: boolean
}

/** A WASI preview 1 host whose answers follow from its state and the applied events alone. */
export class WasiHost {
  readonly state: HostState
  readonly #context: CallContext
  readonly #calls: Calls<CallName>

  /**
   * @param restored - the state from a snapshot
   * @throws {CallFailure} if the initial files conflict or exceed a limit
   */
  constructor(deps: WasiHostDeps, init: WasiHostInit, restored?: HostState) {
    const state = (this.state = restored ?? emptyState())
    const memory = new GuestMemory(deps.memory)
    const files = new FileSystem(state, () => init.memoryBytesMax - memory.size)
    const streams = new Streams(state, deps.emit)
    const descriptors = new Descriptors(state, files, streams, init.hasTerminal ?? true)
    const startNs = nanoseconds(init.startMs)
    const context = { state, memory, files, streams, descriptors, startNs, deadlineNs: undefined }
    const env = init.listens ? [...init.env, ...LISTENER_ENV] : init.env
    const [ofFiles, ofStreams] = [fileCalls(context), streamCalls(context)]
    const callsFor = (fd: number): Calls<'fd_read' | 'fd_write'> =>
      descriptors.inodeOf(descriptors.get(fd)) === undefined ? ofStreams : ofFiles
    this.#context = context
    this.#calls = {
      ...processCalls(context, { args: init.args, env, random: deps.random }),
      ...descriptorCalls(context),
      ...pathCalls(context),
      ...pollCall(context),
      ...ofFiles,
      ...ofStreams,
      fd_read: (fd, at, count, resultAt) => callsFor(fd).fd_read(fd, at, count, resultAt),
      fd_write: (fd, at, count, resultAt) => callsFor(fd).fd_write(fd, at, count, resultAt),
    }
    if (restored === undefined) this.#setUp(init)
  }

  /** What the files are charged against the memory limit. */
  get fileBytes(): number {
    return this.#context.files.size
  }

  /** The Unix time with which an event ends the waiting call, if that has a timer. */
  get deadlineMs(): number | undefined {
    const { deadlineNs } = this.#context
    return deadlineNs === undefined ? undefined : Number((deadlineNs + NS_PER_MS - 1n) / NS_PER_MS)
  }

  /**
   * Makes a call, and returns its errno or {@link WAIT}. Repeating a waiting call without an event
   * in between changes nothing.
   * @throws {ProgramExit} for `proc_exit`
   */
  call(name: CallName, args: readonly (number | bigint)[]): number {
    const call = this.#calls[name] as (...args: (number | bigint)[]) => number | undefined
    this.#context.deadlineNs = undefined
    let errno: number
    try {
      errno = call(...args.map(unsigned)) ?? ERRNO.success
    } catch (error) {
      if (!(error instanceof CallFailure)) throw error
      errno = error.errno
    }
    if (errno !== WAIT) {
      this.state.pollStartNs = undefined
      this.state.partialBytes = 0
    }
    return errno
  }

  /** Applies an event. The clock never goes back. */
  apply(event: ProgramEvent & { readonly atMs: number }): void {
    const atNs = nanoseconds(event.atMs)
    if (atNs > this.state.nowNs) this.state.nowNs = atNs
    this.state.missCount = 0
    this.#context.streams.apply(event)
  }

  /** Repeats the outputs that describe each stream of a restored program. */
  repeatOutputs(): void {
    this.#context.streams.repeatOutputs()
  }

  /** Closes all streams of a program that has exited, in an order that a snapshot preserves. */
  closeStreams(): void {
    const streams = [...this.state.streams.values()].sort((one, other) => one.id - other.id)
    for (const stream of streams) this.#context.streams.close(stream)
  }

  #setUp(init: WasiHostInit): void {
    const { state, descriptors, files, streams, startNs } = this.#context
    state.nowNs = startNs
    state.isListening = init.listens
    for (const id of [STDIN, STDOUT, STDERR]) {
      streams.add(id)
      const rights = STREAM_RIGHTS | (id === STDIN ? RIGHT.read : RIGHT.write)
      descriptors.add({ target: TARGET.stream, id, rights })
    }
    if (init.listens) {
      const rights = SOCKET_RIGHTS | RIGHT.accept
      descriptors.add({ target: TARGET.listener, id: 0, rights, inheritedRights: SOCKET_RIGHTS })
    }
    const { id } = files.format([{ path: '/tmp' }, ...init.files])
    descriptors.add({
      target: TARGET.preopen,
      id,
      rights: DIRECTORY_RIGHTS,
      inheritedRights: RIGHT.all,
    })
  }
}

function nanoseconds(ms: number): bigint {
  return BigInt(Math.floor(ms)) * NS_PER_MS
}

function unsigned(value: number | bigint): number | bigint {
  return typeof value === 'bigint' ? BigInt.asUintN(64, value) : value >>> 0
}
