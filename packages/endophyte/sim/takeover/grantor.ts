/** The leader of the shared state, around the real {@link LeaseTable}. */
import {
  type LeaseEntry,
  type LeaseReply,
  type LeaseRequest,
  LeaseTable,
  type LeaseTableInput,
} from '@mycelium/lease/core'
import type { World } from '@mycelium/simulator'
import { decodeLease, type KnownLease } from '../../src/core/lease/lease-request.ts'
import { after, note } from './events.ts'
import type { Judge } from './judge.ts'
import type { Setup } from './setup.ts'

interface GrantorDeps {
  readonly world: World
  readonly setup: Setup
  readonly judge: Judge
}

/** Hides the terms in a token from the table, or shows them again. */
function masked<Holder extends { readonly token: Uint8Array }>(holder: Holder): Holder {
  return { ...holder, token: holder.token.map((byte, at) => (at === 0 ? ~byte : byte)) }
}

export class Grantor {
  /** What a watch shows, which names the holder even after the expiry. */
  lastGrant: KnownLease = { epoch: 0n, version: 0n, record: undefined }
  /** Called after each change, before anybody hears of it. */
  onCommit: (isUpdate: boolean) => void = () => {}
  readonly #deps: GrantorDeps
  #table: LeaseTable | undefined
  #entry: LeaseEntry | undefined
  #isReleased = false
  #lastKey = 0
  readonly #replies = new Map<number, (reply: LeaseReply) => void>()
  #cancelTimer = (): void => {}

  constructor(deps: GrantorDeps) {
    this.#deps = deps
    this.start()
  }

  get isUp(): boolean {
    return this.#table !== undefined
  }

  /** Returns a number that is unique in this seed. */
  nextKey(): number {
    return ++this.#lastKey
  }

  /** Elects a leader, which may be a released one. It does nothing if there is a leader. */
  start(): void {
    const { world, setup } = this.#deps
    if (this.#table !== undefined) return
    this.#isReleased = setup.hasReleasedLeaders && world.random.below(3) > 0
    note(this.#deps, 'quorum', this.#isReleased ? 'a released node leads' : 'a node leads')
    const entries = this.#entry ? [this.#isReleased ? masked(this.#entry) : this.#entry] : []
    this.#table = new LeaseTable(entries, world.clock.now())
  }

  stop(): void {
    this.#table = undefined
    this.#replies.clear()
  }

  request(key: number, request: LeaseRequest, reply: (reply: LeaseReply) => void): void {
    if (this.#table === undefined) return
    this.#replies.set(key, reply)
    const isMasked = this.#isReleased && 'token' in request
    this.#step({ type: 'request', key, request: isMasked ? masked(request) : request })
  }

  cancel(key: number): void {
    this.#step({ type: 'cancel', key })
  }

  #step(input: LeaseTableInput): void {
    const { clock } = this.#deps.world
    for (const effect of this.#table?.step(input, clock.now()) ?? []) {
      if (effect.type === 'persist') this.#persist(effect.entry)
      else if (effect.type === 'reply') {
        this.#replies.get(effect.key)?.(effect.reply)
        this.#replies.delete(effect.key)
      }
    }
    this.#cancelTimer()
    const at = this.#table?.nextDeadline()
    if (at === undefined) return
    const inMs = Math.max(0, at - clock.now())
    this.#cancelTimer = after(clock, inMs, () => this.#step({ type: 'tick' }))
  }

  #persist(entry: LeaseEntry): void {
    const { world, judge } = this.#deps
    const isUpdate = entry.sequence > 0 && entry.holder !== undefined
    this.#entry = this.#isReleased ? masked(entry) : entry
    this.lastGrant = decodeLease(entry)
    const { epoch, holder, record } = this.lastGrant
    const former = record?.formerEpoch ?? ''
    world.trace.add(`${world.clock.now()} ${epoch} ${holder} [${record?.inSync.join()}] ${former}`)
    judge.commits(entry, isUpdate)
    this.onCommit(isUpdate)
  }
}
