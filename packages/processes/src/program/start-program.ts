import { MessageChannel, receiveMessageOnPort, type Worker } from 'node:worker_threads'
import { checkFields, checkType } from '@mycelium/interface/arguments'
import type {
  ProgramFailure,
  ProgramInput,
  ProgramObserver,
  RunningProgram,
  StartProgram,
} from '../core/program.ts'
import { CpuMeter } from './cpu-meter.ts'
import type { ExecutionInit } from './execution.ts'
import { OutputBatch } from './output-batch.ts'
import { createRing, readRing, type Report } from './report-ring.ts'
import { startThread } from './start-thread.ts'
import type { ThreadData, ThreadLink, ThreadMessage } from './thread-port.ts'

/** How often a program that is not waiting is checked. An idle one needs no timer. */
const CHECK_INTERVAL_MS = 50
const SEED_BYTES = 32

/**
 * Runs a program in a thread of its own, on Linux. After its exit or failure it takes no more
 * inputs, and so gives no more snapshots.
 * @throws {RangeError} if the seed does not have 32 bytes
 */
export const startProgram: StartProgram = (init, observer) => {
  checkFields('init', init, { seed: 'bytes' })
  checkType('observer', observer, 'object')
  if (init.seed.length !== SEED_BYTES) {
    throw new RangeError(`seed must have ${SEED_BYTES} bytes, got ${init.seed.length}`)
  }
  return new ProgramThread(init, observer)
}

class ProgramThread implements RunningProgram {
  readonly #observer: ProgramObserver
  readonly #link: ThreadLink
  readonly #worker: Worker
  readonly #meter: CpuMeter
  readonly #computeMsMax: number
  readonly #outputs = new OutputBatch()
  readonly #status = {
    takenCount: 0,
    isWaiting: false,
    deadlineMs: undefined as number | undefined,
    memoryBytes: 0,
  }
  #hasProgressed = false
  #pushedCount = 0
  #statPath: string | undefined
  #timer: NodeJS.Timeout | undefined
  #stopped: Promise<unknown> | undefined

  constructor(init: ExecutionInit, observer: ProgramObserver) {
    const { port1, port2 } = new MessageChannel()
    const counter = (): Int32Array => new Int32Array(new SharedArrayBuffer(4))
    this.#observer = observer
    this.#link = { port: port1, ring: createRing(), pushCount: counter(), step: counter() }
    this.#computeMsMax = init.computeMsMax
    this.#meter = new CpuMeter({ computeMsMax: init.computeMsMax, moduleBytes: init.module.length })
    this.#worker = spawnThread(init, { ...this.#link, port: port2 })
    this.#worker.on('message', () => this.#collect())
    this.#worker.on('error', (error: NodeJS.ErrnoException) =>
      this.#end(error.code === 'ERR_WORKER_OUT_OF_MEMORY' ? 'memory' : 'crash', error.message),
    )
    this.#worker.on('exit', (code) => this.#end('crash', `its thread ended with the code ${code}`))
    this.#watch()
  }

  push(inputs: readonly ProgramInput[]): void {
    if (this.#stopped !== undefined || inputs.length === 0) return
    const { port, pushCount } = this.#link
    // A view would be sent with its whole buffer.
    port.postMessage(
      inputs.map((input) =>
        input.type === 'data' ? { ...input, bytes: new Uint8Array(input.bytes) } : input,
      ),
    )
    Atomics.add(pushCount, 0, 1)
    Atomics.notify(pushCount, 0)
    this.#pushedCount += inputs.length
    this.#watch()
  }

  async stop(): Promise<void> {
    clearTimeout(this.#timer)
    this.#link.port.close()
    await (this.#stopped ??= this.#worker.terminate())
  }

  #watch(): void {
    this.#timer ??= setTimeout(() => this.#check(), CHECK_INTERVAL_MS)
  }

  #check(): void {
    this.#timer = undefined
    this.#collect()
    const { isWaiting, takenCount } = this.#status
    if (this.#stopped !== undefined || (isWaiting && takenCount === this.#pushedCount)) return
    if (this.#statPath !== undefined && this.#meter.isExceeded(this.#statPath, this.#link.step)) {
      this.#fail('cpu-time', `it computed for more than ${this.#computeMsMax} ms without waiting`)
    } else this.#watch()
  }

  #collect(): void {
    for (const report of readRing(this.#link.ring)) {
      if (this.#stopped !== undefined) return
      this.#apply(report)
    }
    this.#reportProgress()
  }

  #apply({ type, stream, value, bytes }: Report): void {
    this.#hasProgressed ||= type !== 'message'
    switch (type) {
      case 'data':
        return this.#outputs.add({ type, stream, offset: value, bytes })
      case 'end':
      case 'read':
        return this.#outputs.add({ type, stream, offset: value })
      case 'closed':
        return this.#outputs.add({ type, stream })
      case 'taken':
      case 'waiting':
        if (type === 'taken') this.#status.takenCount++
        this.#status.isWaiting = type === 'waiting'
        this.#status.deadlineMs = Number.isNaN(value) ? undefined : value
        return
      case 'resized':
        this.#status.memoryBytes = value
        return
      case 'message':
        return this.#receive(receiveMessageOnPort(this.#link.port)?.message as ThreadMessage)
    }
  }

  #receive(message: ThreadMessage): void {
    switch (message.type) {
      case 'started':
        this.#statPath = message.statPath
        return
      case 'captured':
        this.#reportProgress()
        if (this.#stopped === undefined) this.#observer.captured(message.snapshot)
        return
      case 'failed':
        return this.#fail(message.failure, message.message)
      case 'exit':
        this.#outputs.add(message)
        this.#hasProgressed = true
        this.#reportProgress()
        void this.stop()
    }
  }

  #reportProgress(): void {
    if (!this.#hasProgressed || this.#stopped !== undefined) return
    this.#hasProgressed = false
    this.#observer.progressed({ ...this.#status, outputs: this.#outputs.take() })
  }

  /** Handles the end of the thread, which is a failure unless its last reports explain it. */
  #end(failure: ProgramFailure, message: string): void {
    this.#collect()
    this.#fail(failure, message)
  }

  #fail(failure: ProgramFailure, message: string): void {
    this.#reportProgress()
    if (this.#stopped !== undefined) return
    void this.stop()
    this.#observer.failed(failure, message)
  }
}

function spawnThread(init: ExecutionInit, link: ThreadLink): Worker {
  const buffers: ArrayBuffer[] = []
  const copyOf = (bytes: Uint8Array): Uint8Array => {
    const copy = new Uint8Array(bytes)
    buffers.push(copy.buffer)
    return copy
  }
  const state =
    init.snapshot === undefined
      ? {
          files: init.files.map(({ path, bytes }) => ({
            path,
            ...(bytes && { bytes: copyOf(bytes) }),
          })),
        }
      : { files: [], snapshot: copyOf(init.snapshot) }
  const workerData: ThreadData = {
    ...link,
    init: { ...init, ...state, module: copyOf(init.module), seed: copyOf(init.seed) },
  }
  return startThread({
    name: 'mycelium-process',
    workerData,
    transferList: [link.port, ...buffers],
  })
}
