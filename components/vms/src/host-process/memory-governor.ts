/** The I/O shell around {@link GuestGrant}, in the host process of a guest with a ceiling. */
import { codeOf } from '@mycelium/component'
import type { ActiveMemory, Balloon, EndophyteHost } from '@mycelium/endophyte'
import type { Clock, NodeId } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { GuestGrant } from '../core/memory/guest-grant.ts'
import type { MemoryClaim, MemoryGrant } from '../core/memory/memory-claims.ts'
import type { FromHost, HostSetup, Surroundings } from '../host-protocol/host-wire.ts'
import type { StateReporter } from './state-reporter.ts'

const MEBIBYTE = 2 ** 20
/** A boot that waits longer for memory is reported. Others need a moment to give theirs back. */
const PATIENCE_MS = 10_000
/** The errors of a QEMU that has ended, after which this host ends or gets a new lease. */
const GONE: ReadonlySet<string> = new Set(['ERR_ENDOPHYTE_QMP_LOST', 'ERR_ENDOPHYTE_CLOSED'])

export interface MemoryGovernorDeps {
  readonly clock: Clock
  /** The host of a cold guest has no `setPeers`, since its standbys hold nothing. */
  readonly host: Pick<EndophyteHost, 'addEventListener' | 'memory'> &
    Partial<Pick<EndophyteHost, 'setPeers'>>
  readonly reporter: Pick<StateReporter, 'lacksMemory' | 'says'>
  /** Returns false if there is no daemon to tell. */
  readonly tell: (message: FromHost) => boolean
}

type ClaimName = Pick<MemoryClaim, 'epoch' | 'serial'>
type Situation = Pick<Surroundings, 'peers' | 'connected' | 'bootMebibytes'>

/** The guest's memory under one lease of this host. */
interface Term {
  readonly grant: GuestGrant
  readonly balloon: Balloon
  /** The size that the balloon was last set to. */
  asked?: number
  /** The serial number of the claim that waits for its answers. */
  pending?: number | undefined
}

export class MemoryGovernor implements Disposable {
  readonly #deps: MemoryGovernorDeps
  readonly #setup: Pick<HostSetup, 'self' | 'memoryMebibytes'>
  #situation: Situation = { peers: [], connected: [] }
  #epoch = ''
  #term: Term | undefined
  /** It is set once the guest runs under the present lease. */
  #memory: ActiveMemory | undefined
  /** What the host was last told, so that an idle guest's checkpoint loop is not woken. */
  #applied = ''
  #wake: () => void = () => {}
  /** It is set while a boot waits for its memory. */
  #resized: (() => void) | undefined

  constructor(deps: MemoryGovernorDeps, setup: Pick<HostSetup, 'self' | 'memoryMebibytes'>) {
    this.#deps = deps
    this.#setup = setup
    const { host } = deps
    host.addEventListener('lease', ({ detail }) => {
      this.#end()
      this.#epoch = String(detail.epoch)
    })
    host.addEventListener('stayed', () => {
      this.#end()
      this.setSituation(this.#situation)
    })
    // The host has not begun to connect its standbys at this event.
    host.addEventListener(host.setPeers ? 'tracker' : 'machine', () => {
      this.#memory = host.memory()
      this.setSituation(this.#situation)
    })
    // The host's parts are not reentrant, so their events are acted on afterwards.
    host.addEventListener('epoch', ({ detail }) => {
      const grant = this.#term?.grant
      if (grant?.isReleasing) queueMicrotask(() => this.#wake())
      grant?.checkpointed(detail.startedAt)
    })
    host.addEventListener('in-sync', () => queueMicrotask(() => this.review()))
    host.addEventListener('backup', ({ detail: { id, phase } }) => {
      if (phase !== 'lost') return
      this.#term?.grant.lost(id)
      queueMicrotask(() => this.review())
    })
  }

  [Symbol.dispose](): void {
    this.#end()
  }

  get isBootWaiting(): boolean {
    return this.#resized !== undefined
  }

  setSituation(situation: Situation): void {
    this.#situation = situation
    const balloon = this.#memory?.balloon
    const term = this.#term ?? (balloon && this.#begin(balloon, false))
    if (term) return this.review()
    this.#deps.host.setPeers?.(situation.peers)
  }

  /** Resolves when this machine has granted the memory for a boot, and the balloon has the rest. */
  readonly beforeBoot = async (balloon: Balloon, signal: AbortSignal): Promise<void> => {
    const term = this.#begin(balloon, true)
    if (term === undefined) return
    const { clock, reporter } = this.#deps
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#resized = resolve
    signal.addEventListener('abort', () => resolve(), { once: true })
    const cancel = clock.schedule(clock.now() + PATIENCE_MS, () => reporter.lacksMemory('awaited'))
    if (!signal.aborted) await promise
    this.#resized = undefined
    cancel()
    reporter.lacksMemory(undefined)
    signal.throwIfAborted()
  }

  review(): void {
    this.#term?.grant.review()
    this.#apply()
    this.#wake()
  }

  /** Takes the answers to a claim. Without the claim's name, the daemon has gone. */
  answered(grants: readonly (readonly [NodeId, MemoryGrant])[], claim?: ClaimName): void {
    const term = this.#term
    if (term?.pending === undefined) return
    if (claim && (claim.serial !== term.pending || claim.epoch !== this.#epoch)) return
    term.pending = undefined
    const { peers, connected } = this.#situation
    const reachable = this.#deps.host.setPeers ? peers.filter((one) => connected.includes(one)) : []
    const inSync = this.#inSync
    term.grant.answered(new Map(grants), { inSync, reachable }, this.#deps.clock.now())
    // A standby that lacks the new grant must be gone before the balloon deflates.
    this.#apply()
    this.#wake()
  }

  get #inSync(): readonly NodeId[] {
    return this.#deps.host.memory()?.inSync() ?? []
  }

  #begin(balloon: Balloon, isBoot: boolean): Term | undefined {
    const { bootMebibytes } = this.#situation
    if (bootMebibytes === undefined) return undefined
    const { self, memoryMebibytes: ceilingMebibytes } = this.#setup
    const init = { self, epoch: this.#epoch, ceilingMebibytes, bootMebibytes, isBoot }
    const term = { grant: new GuestGrant(init, this.#deps.clock.now()), balloon }
    this.#term = term
    this.#apply()
    void this.#run(term)
    return term
  }

  #end(): void {
    this.#term = this.#memory = undefined
    this.#applied = ''
    this.#wake()
  }

  async #run(term: Term): Promise<void> {
    const { clock, reporter } = this.#deps
    let sampleAt = -Infinity
    while (this.#term === term) {
      const woken = Promise.withResolvers<void>()
      this.#wake = woken.resolve
      try {
        const isDue = clock.now() >= sampleAt
        if (isDue) this.#sample(term)
        this.#claim(term)
        await this.#drive(term)
        this.#apply()
        sampleAt = Math.min(isDue ? Infinity : sampleAt, clock.now() + term.grant.sampleMs)
      } catch (error) {
        if (this.#term === term && !GONE.has(codeOf(error)))
          reporter.says(`its balloon fails: ${messageOf(error)}`)
        sampleAt = clock.now() + term.grant.sampleMs
      }
      const cancel = clock.schedule(sampleAt, woken.resolve)
      await woken.promise
      cancel()
    }
  }

  #sample({ grant, balloon }: Term): void {
    const memory = this.#memory
    if (memory === undefined) return
    const now = this.#deps.clock.now()
    grant.sampled(balloon.allocatedBytes() / MEBIBYTE, memory.vcpuMs(), now)
    if (memory.inSync().length === 0) grant.checkpointed(now)
    this.#apply()
  }

  #claim(term: Term): void {
    const claim = term.grant.claim(this.#inSync, this.#deps.clock.now())
    if (claim === undefined) return
    term.pending = claim.serial
    if (!this.#deps.tell({ type: 'claim-memory', claim })) this.answered([])
  }

  async #drive(term: Term): Promise<void> {
    const { grant, balloon } = term
    const { clock } = this.#deps
    const { target } = grant
    if (target !== undefined && target !== term.asked) {
      await balloon.resize(target * MEBIBYTE)
      term.asked = target
      this.#resized?.()
    }
    if (this.#memory === undefined || !grant.isReadingDue(clock.now())) return
    const { sizeBytes, guest } = await balloon.read()
    const figures = guest && {
      total: guest.totalBytes / MEBIBYTE,
      available: guest.availableBytes / MEBIBYTE,
    }
    grant.read({ asked: term.asked, size: sizeBytes / MEBIBYTE, guest: figures }, clock.now())
    this.#claim(term)
  }

  #apply(): void {
    const { host, reporter } = this.#deps
    const grant = this.#term?.grant
    if (grant === undefined) return
    const memory = this.#memory
    const inSync = this.#inSync
    const peers = this.#situation.peers.filter((one) => grant.admits(one) || inSync.includes(one))
    const { isExceeded: isPaused, isBusy, isReleasing, burstMebibytes } = grant
    const limits = { isPaused, isBusy, isReleasing, bufferBytes: burstMebibytes * MEBIBYTE }
    const applied = [memory !== undefined, ...Object.values(limits), ...peers].join()
    if (applied === this.#applied) return
    this.#applied = applied
    host.setPeers?.(peers)
    if (memory === undefined) return
    memory.limit(limits)
    reporter.lacksMemory(isPaused ? 'exceeded' : undefined)
  }
}
