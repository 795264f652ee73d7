import { messageOf } from '@mycelium/interface/errors'
import { BootOverlap, type OverlapInput } from '../core/booting/boot-overlap.ts'
import type { MachineFactory } from '../machine/machine-factory.ts'
import { EarlyGuest } from './early-guest.ts'
import { pauseLeadMsOf } from './lease-gate.ts'
import type { AttachedDisk, BootingEvents, BootingHostDeps } from './types.ts'

export interface EarlyBootDeps extends Pick<BootingHostDeps, 'clock' | 'prepareEarlyBoot'> {
  readonly machines: MachineFactory
  readonly tell: (event: BootingEvents['early-boot']) => void
}

/** Boots a guest while its lease runs out: the I/O shell around {@link BootOverlap}. */
export class EarlyBoot implements AsyncDisposable {
  readonly #deps: EarlyBootDeps
  readonly #ttlMs: number
  readonly #core: BootOverlap
  /** Ends the present attempt. */
  #attempt: AbortController | undefined
  #guest: EarlyGuest | undefined
  /** Resolves when the QEMUs of all earlier attempts are gone. */
  #gone: Promise<unknown> = Promise.resolve()
  #cancelTimer = (): void => {}

  constructor(deps: EarlyBootDeps, ttlMs: number) {
    this.#deps = deps
    this.#ttlMs = ttlMs
    this.#core = new BootOverlap(ttlMs)
  }

  /** Returns a `watchHost` whose verdicts also start and end early boots. */
  following(watchHost: BootingHostDeps['watchHost']): NonNullable<BootingHostDeps['watchHost']> {
    return (node, signal, changed) => {
      // Each lease has its own watch.
      this.#step('taken')
      watchHost?.(node, signal, (isDown) => {
        if (!signal.aborted) this.#step(isDown ? 'down' : 'up')
        changed(isDown)
      })
    }
  }

  /** Reports that this host has the lease. An attempt that has no QEMU yet has nothing to gain. */
  granted(): void {
    this.#step('granted')
    if (this.#guest === undefined) this.#end('the lease has come first')
  }

  /** Hands the early guest to the caller, if there is one that can go on with this disk. */
  async take({ sizeBytes }: AttachedDisk): Promise<EarlyGuest | undefined> {
    const { clock } = this.#deps
    // QEMU reads the size only at its start.
    if (this.#guest?.sizeBytes !== sizeBytes) this.#dropGuest('its disk has another size')
    // A QEMU that waits for its disk itself, as it does at a reset, would never answer.
    const giveUp = (): void => this.#dropGuest('QEMU does not answer')
    const cancel = clock.schedule(clock.now() + this.#ttlMs, giveUp)
    await this.#guest?.check()
    cancel()
    const { failure } = this.#guest ?? {}
    if (failure !== undefined) this.#dropGuest(failure)
    const guest = this.#guest
    this.#guest = this.#attempt = undefined
    await this.#gone
    return guest
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelTimer()
    this.#end('its host process ends')
    await this.#gone
  }

  #step(input: OverlapInput, detail?: string): void {
    const { clock, prepareEarlyBoot, machines } = this.#deps
    // Firmware reads the disk at once, and may give up on one that does not answer.
    if (prepareEarlyBoot === undefined || machines.firmware !== undefined) return
    for (const effect of this.#core.step(input, clock.now())) {
      if (effect.type === 'start') void this.#start(prepareEarlyBoot)
      else this.#end(detail ?? effect.reason)
    }
    this.#cancelTimer()
    const at = this.#core.nextDeadline()
    if (at < Infinity) this.#cancelTimer = clock.schedule(at, () => this.#step('tick'))
  }

  async #start(prepare: NonNullable<EarlyBootDeps['prepareEarlyBoot']>): Promise<void> {
    const { machines, tell } = this.#deps
    const { signal } = (this.#attempt = new AbortController())
    const failed = (reason: string): void => void (signal.aborted || this.#step('failed', reason))
    try {
      await this.#gone
      signal.throwIfAborted()
      const { sizeBytes } = await prepare(signal)
      signal.throwIfAborted()
      const pauseLeadMs = pauseLeadMsOf(this.#ttlMs)
      const guest = new EarlyGuest(machines, { sizeBytes, pauseLeadMs, failed })
      this.#guest = guest
      if (!(await guest.started) || signal.aborted) return
      tell({ state: 'started', pid: guest.machine.pid, vcpuThreads: guest.machine.vcpuThreads })
    } catch (error) {
      failed(messageOf(error))
    }
  }

  #end(reason: string): void {
    if (this.#attempt && !this.#guest) this.#deps.tell({ state: 'ended', reason })
    this.#attempt?.abort()
    this.#attempt = undefined
    this.#dropGuest(reason)
  }

  #dropGuest(reason: string): void {
    const guest = this.#guest
    if (guest === undefined) return
    this.#guest = this.#attempt = undefined
    this.#gone = guest[Symbol.asyncDispose]().then(
      () => this.#deps.tell({ state: 'ended', reason }),
      (error: unknown) => this.#deps.tell({ state: 'ended', reason: messageOf(error) }),
    )
  }
}
