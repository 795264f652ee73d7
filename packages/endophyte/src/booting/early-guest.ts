import { messageOf } from '@mycelium/interface/errors'
import type { MachineFactory } from '../machine/machine-factory.ts'
import type { UnreplicatedMachine } from '../machine/machine.ts'
import { DiskProxy } from './disk-proxy.ts'
import { HELD_OUTPUT_MAX } from './lease-gate.ts'

/** What a guest has sent and printed before it had the lease. */
export interface HeldOutput {
  readonly frames: Uint8Array[]
  readonly lines: string[]
}

export interface EarlyGuestInit {
  readonly sizeBytes: number
  readonly pauseLeadMs: number
  /** Called when the guest cannot go on. */
  readonly failed: (reason: string) => void
}

/**
 * A guest that boots without its lease, up to the first use of its disk. Nothing of it leaves this
 * object: its requests stay unanswered and its output is held. So its guard needs no deadline.
 */
export class EarlyGuest implements AsyncDisposable {
  readonly sizeBytes: number
  readonly proxy: DiskProxy
  readonly machine: UnreplicatedMachine
  /** Resolves with false if the guest could not start. */
  readonly started: Promise<boolean>
  readonly #held: HeldOutput = { frames: [], lines: [] }
  readonly #holding = new AbortController()
  #failure: string | undefined

  /** @throws the system's error */
  constructor(machines: MachineFactory, { sizeBytes, pauseLeadMs, failed }: EarlyGuestInit) {
    using made = new DisposableStack()
    this.sizeBytes = sizeBytes
    this.proxy = made.use(new DiskProxy(machines.firmware, sizeBytes))
    const disk = { socketFd: this.proxy.fd, exportName: '' }
    const machine = machines.createUnreplicated(disk, pauseLeadMs)
    made.move()
    this.machine = machine
    const { signal } = this.#holding
    const fail = (reason: string): false => {
      if (this.#failure === undefined && !signal.aborted) failed(reason)
      this.#failure ??= reason
      return false
    }
    const { frames, lines } = this.#held
    machine.addEventListener('frames', ({ detail }) => hold(frames, [detail.frames]), { signal })
    machine.addEventListener('console', ({ detail }) => hold(lines, detail.lines), { signal })
    for (const name of ['exited', 'shutdown', 'paused', 'unplugged'] as const) {
      machine.addEventListener(name, () => fail(`QEMU has reported: ${name}`), { signal })
    }
    this.started = this.#start().catch((error: unknown) => fail(messageOf(error)))
  }

  /** Why the guest cannot go on, if that is so. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** Resolves when QEMU has confirmed that the guest runs, or {@link failure} is set. */
  async check(): Promise<void> {
    if (!(await this.started)) return
    await this.machine.cont().catch((error: unknown) => (this.#failure ??= messageOf(error)))
  }

  /** Stops holding output. The caller must listen to the machine from the same tick on. */
  takeOutput(): HeldOutput {
    this.#holding.abort()
    return this.#held
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#holding.abort()
    await this.machine.stop()
    await this.started
    await this.machine[Symbol.asyncDispose]()
    this.proxy[Symbol.dispose]()
  }

  async #start(): Promise<true> {
    await this.machine.start()
    await this.machine.cont()
    return true
  }
}

/** Keeps the newest items, which say most about the guest's present state. */
function hold<Item>(held: Item[], items: readonly Item[]): void {
  held.splice(0, Math.max(0, held.push(...items) - HELD_OUTPUT_MAX))
}
