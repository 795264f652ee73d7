/** An in-memory lease server with links and clients. */
import type { Clock, NodeId } from '@mycelium/interface'
import type { LeaseEntry } from '../core/lease-entry.ts'
import type { LeaseTableInput } from '../core/lease-table.ts'
import { LeaseTable } from '../core/lease-table.ts'
import { createLeaseClientOver, type LeaseClient } from '../lease-client.ts'
import type { LeaseLink, LeaseLinkHandlers } from '../lease-link.ts'
import type { LeaseClientFrame, LeaseServerFrame } from '../wire.ts'

/** A link to an in-memory grantor. Frames arrive in later microtasks. */
export class MemoryLink implements LeaseLink {
  /** The frames that the client sent while the link was up. */
  readonly sent: LeaseClientFrame[] = []
  readonly #handlers: LeaseLinkHandlers
  readonly #onFrame: (frame: LeaseClientFrame) => void
  #isWanted = false
  #isConnected = true
  #isUp = false

  constructor(handlers: LeaseLinkHandlers, onFrame: (frame: LeaseClientFrame) => void) {
    this.#handlers = handlers
    this.#onFrame = onFrame
  }

  get isUp(): boolean {
    return this.#isUp
  }

  want(): void {
    this.#isWanted = true
    queueMicrotask(() => this.#settle())
  }

  send(frame: LeaseClientFrame): void {
    if (!this.#isUp) return
    this.sent.push(frame)
    queueMicrotask(() => this.#onFrame(frame))
  }

  close(): Promise<void> {
    this.#isWanted = false
    this.#isUp = false
    return Promise.resolve()
  }

  setConnected(isConnected: boolean): void {
    this.#isConnected = isConnected
    this.#settle()
  }

  /** Disconnects and reconnects the link, if it was connected. */
  reset(): void {
    if (!this.#isConnected) return
    this.setConnected(false)
    this.setConnected(true)
  }

  /** Delivers a frame, which is lost if the link goes down first. */
  answer(frame: LeaseServerFrame): void {
    queueMicrotask(() => {
      if (this.#isUp) this.#handlers.onFrame(frame)
    })
  }

  #settle(): void {
    const isUp = this.#isWanted && this.#isConnected
    if (isUp === this.#isUp) return
    this.#isUp = isUp
    if (isUp) this.#handlers.onUp()
    else this.#handlers.onDown()
  }
}

/** A client of a grantor in memory, and its link. */
export interface MemoryClient {
  readonly self: NodeId
  readonly leases: LeaseClient
  readonly link: MemoryLink
}

/** A lease table with an instant disk, and its clients on in-memory links. */
export class MemoryGrantor<Time extends Clock = Clock> {
  readonly clock: Time
  readonly disk: Map<string, LeaseEntry> = new Map()
  /** If true, requests are executed but their replies are dropped. */
  isMute = false
  readonly #links = new Set<MemoryLink>()
  #table: LeaseTable
  #askers = new Map<number, { readonly link: MemoryLink; readonly id: number }>()
  #key = 0
  #cancelTimer: (() => void) | undefined

  constructor(clock: Time) {
    this.clock = clock
    this.#table = new LeaseTable([], clock.now())
  }

  createClient(self: string): MemoryClient {
    let made: MemoryLink | undefined
    const leases = createLeaseClientOver(
      {
        clock: this.clock,
        link: (handlers) => {
          const link = new MemoryLink(handlers, (frame) => this.#onFrame(link, frame))
          made = link
          return link
        },
      },
      { self: self as NodeId },
    )
    if (made === undefined) throw new Error('a client makes its link when it is made')
    this.#links.add(made)
    return { self: self as NodeId, leases, link: made }
  }

  /** Replaces the table with a new one loaded from the disk, as a new leader does. */
  restart(): void {
    this.#askers.clear()
    this.#table = new LeaseTable(this.disk.values(), this.clock.now())
    for (const link of this.#links) link.reset()
  }

  /** Cancels the timer with which leases expire. */
  stop(): void {
    this.#cancelTimer?.()
  }

  #onFrame(link: MemoryLink, frame: LeaseClientFrame): void {
    if ('cancel' in frame) {
      for (const [key, asker] of this.#askers) {
        if (asker.link === link && asker.id === frame.cancel) this.#step({ type: 'cancel', key })
      }
      return
    }
    const key = this.#key++
    this.#askers.set(key, { link, id: frame.id })
    this.#step({ type: 'request', key, request: frame.request })
  }

  #step(input: LeaseTableInput): void {
    for (const effect of this.#table.step(input, this.clock.now())) {
      if (effect.type === 'persist') {
        this.disk.set(effect.entry.name, effect.entry)
        continue
      }
      const asker = this.#askers.get(effect.key)
      if (effect.type === 'reply') this.#askers.delete(effect.key)
      if (asker === undefined || this.isMute) continue
      const reply =
        effect.type === 'view' ? ({ kind: 'view', view: effect.view } as const) : effect.reply
      asker.link.answer({ id: asker.id, reply })
    }
    this.#cancelTimer?.()
    const deadline = this.#table.nextDeadline()
    this.#cancelTimer =
      deadline === undefined
        ? undefined
        : this.clock.schedule(deadline, () => this.#step({ type: 'tick' }))
  }
}
