import { addAbortListener } from 'node:events'
import { type EndophyteEvents, type EpochReport } from '@mycelium/endophyte'
import { parseGuestTick } from '@mycelium/images'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import type { HostCommand, HostConfig, HostEvent } from '../internal/host-protocol.ts'
import { Child, type Program } from './child.ts'

/** How many status lines are kept. */
const STATUS_LINES_MAX = 100

/** A handle on a host process, which tracks its events and lets callers wait for a state. */
export class HostProcess {
  readonly id: NodeId
  readonly #child: Child<HostCommand, HostEvent>
  readonly #changed = new Set<() => void>()
  qemuPid = 0
  vcpuThreads: readonly number[] = []
  accelerator = ''
  /** The fencing epoch of its latest lease. */
  leaseEpoch = 0n
  tracker = ''
  isReady = false
  /** The committed in-sync set. */
  inSync: readonly NodeId[] = []
  takeover: EndophyteEvents['takeover'] | undefined
  ending: { readonly text: string; readonly at?: MonotonicMs } | undefined
  lastEpoch: EpochReport | undefined
  lastApplied: EndophyteEvents['applied'] | undefined
  /** The first and the latest counter that the guest printed on this host. */
  firstTick: { readonly tick: number; readonly at: MonotonicMs } | undefined
  lastTick: { readonly tick: number; readonly at: MonotonicMs } | undefined
  guestErrors = 0
  /** What its guest printed last. */
  lastLine: string | undefined
  refusal: string | undefined
  /** Its last {@link STATUS_LINES_MAX} status lines, in order. */
  readonly status: string[] = []
  /** The replication phase of each of its standbys. */
  readonly standbys: Map<NodeId, EndophyteEvents['backup']['phase']> = new Map()
  /** @deprecated Use `standbys`. */
  readonly backups: Map<NodeId, EndophyteEvents['backup']['phase']> = this.standbys

  constructor(
    config: HostConfig,
    onEvent?: (host: HostProcess, event: HostEvent) => void,
    program?: Program,
  ) {
    this.id = config.self
    this.#child = new Child(
      ['host'],
      (event) => {
        this.#note(event)
        onEvent?.(this, event)
        for (const check of [...this.#changed]) check()
      },
      program,
    )
    this.#child.tell({ type: 'configure', config })
    void this.#child.exited.then(() => {
      this.ending ??= { text: this.#child.complaint || 'the host process is gone' }
      for (const check of [...this.#changed]) check()
    })
  }

  get pid(): number {
    return this.#child.pid
  }

  tell(command: HostCommand): void {
    this.#child.tell(command)
  }

  kill(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  stop(): Promise<void> {
    return this.#child.stop()
  }

  get exited(): Promise<void> {
    return this.#child.exited
  }

  /**
   * Waits until `find` returns a value. Rejects if the host ends first, or if `signal` aborts.
   * After a timeout the message says that `what` did not happen.
   */
  async until<T>(
    find: () => T | undefined | false,
    signal: AbortSignal,
    what = 'what was waited for',
  ): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const check = (): void => {
      const found = find()
      if (found !== undefined && found !== false) resolve(found)
      else if (signal.aborted) reject(this.#late(signal.reason as Error, what))
      else if (this.ending !== undefined) reject(new Error(`${this.id}: ${this.ending.text}`))
    }
    this.#changed.add(check)
    using _ = addAbortListener(signal, check)
    check()
    return await promise.finally(() => this.#changed.delete(check))
  }

  #late(reason: Error, what: string): Error {
    if (reason.name !== 'TimeoutError') return reason
    const line = this.lastLine === undefined ? 'nothing' : `'${this.lastLine}'`
    return new Error(`${this.id}: ${what} did not come in time; its guest printed last: ${line}`)
  }

  #note(event: HostEvent): void {
    switch (event.type) {
      case 'ready':
        this.isReady = true
        break
      case 'ended':
        this.ending = { text: event.text ?? 'stopped' }
        break
      case 'event':
        this.#noteEvent(event)
        break
    }
  }

  #noteEvent(event: Extract<HostEvent, { type: 'event' }>): void {
    switch (event.name) {
      case 'machine':
        this.qemuPid = event.detail.pid
        this.vcpuThreads = event.detail.vcpuThreads
        this.accelerator = event.detail.accelerator
        break
      case 'tracker':
        this.tracker = event.detail.tier
        break
      case 'in-sync':
        this.inSync = event.detail.members
        break
      case 'epoch':
        this.lastEpoch = event.detail
        break
      case 'applied':
        this.lastApplied = event.detail
        break
      case 'takeover':
        this.takeover = event.detail
        break
      case 'refused-takeover':
        this.refusal = event.detail.text
        break
      case 'console':
        this.#noteConsole(event.detail)
        break
      case 'status':
        this.status.push(event.detail.text)
        if (this.status.length > STATUS_LINES_MAX) this.status.shift()
        break
      case 'backup':
        this.standbys.set(event.detail.id, event.detail.phase)
        break
      case 'lease':
        this.leaseEpoch = event.detail.epoch
        break
      case 'copy':
      case 'disk-hung':
      case 'excluded':
      case 'fault':
      case 'lease-pause':
      case 'moved':
      case 'output':
      case 'pacing':
      case 'reset':
      case 'stayed':
        break
    }
  }

  #noteConsole({ lines, at }: EndophyteEvents['console']): void {
    for (const line of lines) {
      this.lastLine = line
      const report = parseGuestTick(line)
      if (report === undefined) continue
      this.lastTick = { tick: report.tick, at }
      this.firstTick ??= this.lastTick
      this.guestErrors = Math.max(this.guestErrors, report.errors)
    }
  }
}
