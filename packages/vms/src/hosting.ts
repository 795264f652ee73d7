import { stat } from 'node:fs/promises'
import type { ConfigOf, NodeContext, Offer, RunningComponent } from '@mycelium/component'
import { pause } from '@mycelium/interface/system'
import { type HostAbilities, probeAccelerator, probeQemu } from '@mycelium/endophyte'
import { detailsOf } from './abilities.ts'
import { VMS_SERVICE } from './constants.ts'
import { Making } from './images/making.ts'
import { Refusals } from './refusals.ts'
import type { VmsShape } from './settings.ts'

/** How late others hear that QEMU was installed, updated or removed. */
const LOOK_MS = 5_000

/** For whoever hears of what is fetched for it. */
const TEST_GUEST = 'a test guest'

type HostingDeps = Pick<NodeContext, 'clock' | 'logger'>

/** Comes with `needs: ['hosting']`. */
export interface HostingOfNode {
  readonly hosting: Hosting
}

export function createHosting(context: NodeContext, { vms }: ConfigOf<VmsShape>): RunningComponent {
  const hosting = new Hosting(context)
  return {
    ...(vms && { start: () => hosting.start() }),
    handlers: {},
    provides: { hosting } satisfies HostingOfNode,
    isBusy: () => vms,
    offers: () => hosting.offers,
    [Symbol.asyncDispose]: () => hosting[Symbol.asyncDispose](),
  }
}

/** Finds out what this machine can give guests, and again when its QEMU is another one. */
export class Hosting implements AsyncDisposable {
  /** Of QEMU as it is. */
  readonly refusals: Refusals
  readonly failures: Refusals
  readonly making: Making
  readonly #deps: HostingDeps
  readonly #stopped = new AbortController()
  #looking: Promise<void> = Promise.resolve()
  /** Of QEMU as it was asked. */
  #identity = ''
  /** Whether this machine hosts VMs. */
  isKnown = true
  /** Nothing: it hosts none. */
  abilities: HostAbilities | undefined

  constructor(deps: HostingDeps) {
    this.#deps = deps
    this.refusals = new Refusals(deps.clock)
    this.failures = new Refusals(deps.clock, 'failed')
    this.making = new Making(deps.logger)
  }

  /** Until then it hosts none. */
  start(): void {
    this.isKnown = false
    this.#looking = this.#look()
  }

  get offers(): readonly Offer[] {
    if (this.abilities === undefined) return []
    const reasons = { ...this.refusals.details, ...this.failures.details }
    return [{ service: VMS_SERVICE, details: { ...detailsOf(this.abilities), ...reasons } }]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    await this.#looking
  }

  async #look(): Promise<void> {
    const { signal } = this.#stopped
    let program = ''
    while (!signal.aborted) {
      // Where there is none, looking for it costs nothing.
      if (program === '' || (await identify(program)) !== this.#identity) {
        program = await this.#probe()
        this.#identity = await identify(program)
        this.isKnown = true
      }
      await pause(LOOK_MS, signal, this.#deps.clock)
    }
  }

  /** Resolves with the path of QEMU; empty: there is none that serves. */
  async #probe(): Promise<string> {
    const { signal } = this.#stopped
    const { logger } = this.#deps
    this.refusals.clear()
    try {
      const qemu = await probeQemu({ signal })
      const image = async () => {
        const { prepareGuestImage } = await import('./images/guest-makers.ts')
        return await this.making.prepare(TEST_GUEST, (init) =>
          prepareGuestImage({ ...init, signal }),
        )
      }
      const { processor, reason } = await probeAccelerator({ qemu, image, signal })
      const { architecture, machineTypes } = qemu
      this.abilities = { architecture, machineTypes, ...(processor && { kvm: processor }) }
      logger.log('info', 'VMs are hosted here', { isEmulated: processor === undefined, reason })
      return qemu.binary
    } catch (error) {
      const why = String(error)
      if (this.abilities !== undefined || !this.isKnown)
        logger.log('info', 'no VMs are hosted here', { why })
      this.abilities = undefined
      return ''
    }
  }
}

/** Another after an update. */
async function identify(path: string): Promise<string> {
  const { ino, mtimeMs } = await stat(path).catch(() => ({ ino: 0, mtimeMs: 0 }))
  return `${ino} ${mtimeMs}`
}
