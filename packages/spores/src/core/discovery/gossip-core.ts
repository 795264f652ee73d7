/**
 * The gossip protocol of one node, without I/O.
 *
 * Only a node signs its own entry, and all nodes pass on what is new to them. Any node may claim
 * that another is away. The claim beats the entry of the same version, and a live node refutes it
 * by signing a higher one. What the rounds lose is repaired by comparing hashes with one peer.
 */
import type { MonotonicMs, NodeId, Random } from '@mycelium/interface'
import {
  Book,
  type Claim,
  claimOf,
  compareEntries,
  compareToRow,
  reportOf,
  type Row,
} from './book.ts'
import type { Entry, EntryContent } from './entry.ts'
import { FailureDetector, SUSPECT_TICKS } from './failure-detector.ts'
import {
  AHEAD_MS_MAX,
  COMPARE_TICKS,
  type DropReason,
  ENTRIES_MAX,
  ENTRY_LIFE_MS,
  type EntrySigner,
  FAN_OUT,
  type GossipEffect,
  type GossipInput,
  type GossipMessage,
  type GossipTime,
  type NodeState,
  REFRESH_MS,
  type Report,
  REPORTS_MAX,
  ROUND_MS,
  TICK_MS,
} from './gossip-model.ts'
import { NodeStates } from './node-states.ts'
import { neighboursOf, RINGS } from './rings.ts'

/** The number of peers that are sent each change, whatever the size of the network. */
const AUDIENCE = 2 * RINGS

export interface GossipCoreDeps extends EntrySigner {
  readonly self: NodeId
  readonly random: Random
  readonly isMember: (node: NodeId) => boolean
}

export interface GossipCoreConfig {
  readonly content: EntryContent
  readonly meshNodesMax: number
}

export class GossipCore {
  readonly #deps: GossipCoreDeps
  readonly #meshNodesMax: number
  readonly #book = new Book()
  readonly #states = new NodeStates()
  readonly #detector = new FailureDetector()
  readonly #links = new Set<NodeId>()
  /** The nodes whose row is being spread, each with the peers that have it already. */
  readonly #rumours = new Map<NodeId, Set<NodeId>>()
  #content: EntryContent
  #own: Entry
  #neighbours: readonly NodeId[] = []
  #hubs: readonly NodeId[] = []
  #areNeighboursStale = true
  #isPartial = false
  #ticks: number
  #unlinkedTicks = 0
  #tickAt: MonotonicMs
  #roundAt: MonotonicMs = -Infinity
  #time: GossipTime
  #effects: GossipEffect[] = []

  constructor(deps: GossipCoreDeps, config: GossipCoreConfig, time: GossipTime) {
    this.#deps = deps
    this.#meshNodesMax = config.meshNodesMax
    this.#content = config.content
    this.#time = time
    this.#tickAt = time.now + deps.random.below(TICK_MS)
    this.#ticks = deps.random.below(COMPARE_TICKS)
    this.#own = deps.sign(Math.floor(time.unixMs), config.content)
    this.#book.set(this.#own, 'alive', time.now)
  }

  get own(): Entry {
    return this.#own
  }

  get entries(): readonly Entry[] {
    return Array.from(this.#book.rows(), ({ entry }) => entry)
  }

  entryOf(node: NodeId): Entry | undefined {
    return this.#book.get(node)?.entry
  }

  stateOf(node: NodeId): NodeState | undefined {
    return this.#book.get(node) && this.#states.of(node)
  }

  nextDeadline(): MonotonicMs {
    return this.#rumours.size > 0 ? Math.min(this.#tickAt, this.#roundAt) : this.#tickAt
  }

  step(input: GossipInput, time: GossipTime): GossipEffect[] {
    this.#time = time
    this.#effects = []
    switch (input.type) {
      case 'announce':
        this.#content = input.content
        this.#signAbove(this.#own.version)
        break
      case 'up':
        this.#links.add(input.peer)
        this.#send(input.peer, { type: 'hashes', hashes: this.#book.hashes })
        break
      case 'down':
        this.#links.delete(input.peer)
        this.#detector.lostLink(input.peer)
        break
      case 'message':
        this.#detector.heard(input.from, 'directly')
        this.#receive(input.from, input.message)
        break
      case 'merge':
        this.#merge(input.bytes, input.source)
        break
      case 'forget':
        this.#forget(input.node)
        break
      case 'tick':
        if (time.now >= this.#tickAt) this.#tick()
        break
    }
    // A node that has just been sent a large book must not dial all of it until the next tick.
    const isLarge = this.#book.size > this.#meshNodesMax
    if (isLarge && !this.#isPartial && this.#areNeighboursStale) this.#chooseNeighbours()
    if (this.#rumours.size > 0 && time.now >= this.#roundAt) this.#round()
    return this.#effects
  }

  #receive(from: NodeId, message: GossipMessage): void {
    const { self } = this.#deps
    switch (message.type) {
      case 'reports':
        for (const report of message.reports) this.#take(from, report)
        break
      case 'hashes':
        this.#sendParts(from, message.hashes)
        break
      case 'parts':
        for (const report of message.reports) this.#take(from, report)
        this.#sendMissing(from, message.parts, message.reports)
        break
      case 'ping':
        if (message.target === self) this.#send(from, { ...message, type: 'ack' })
        else if (message.origin === from) this.#send(message.target, message)
        break
      case 'ack':
        if (message.origin === self) this.#detector.heard(message.target, 'indirectly')
        else if (message.target === from) this.#send(message.origin, message)
        break
    }
  }

  // ---- merging

  #take(from: NodeId, report: Report): void {
    const claim = claimOf(report)
    const row = this.#book.get(report.node)
    const order = row === undefined ? 1 : compareToRow(report, claim, row)
    if (order === 0) this.#rumours.get(report.node)?.add(from)
    if (order <= 0) return
    const isVerified = row !== undefined && compareEntries(report, row.entry) === 0
    const entry = isVerified ? row.entry : this.#verify(report.bytes, from)
    if (entry === undefined) return
    if (entry.node !== report.node || entry.version !== report.version) {
      return this.#drop(from, 'tampered')
    }
    this.#accept(entry, claim, this.#time.now - (report.awayMs ?? 0))
    if (entry.node !== this.#deps.self) this.#rumours.get(entry.node)?.add(from)
  }

  #merge(bytes: Uint8Array, source: string): void {
    const entry = this.#verify(bytes, source)
    if (entry === undefined) return
    const row = this.#book.get(entry.node)
    if (row !== undefined && compareEntries(entry, row.entry) <= 0) return
    const isAbsent = row !== undefined && row.claim !== 'alive'
    this.#accept(entry, 'unconfirmed', isAbsent ? row.since : this.#time.now)
  }

  /** Returns the entry if it is authentic, current and of a member. */
  #verify(bytes: Uint8Array, sender: string): Entry | undefined {
    const entry = this.#deps.verify(bytes)
    if (typeof entry === 'string') return void this.#drop(sender, entry)
    if (this.#isAhead(entry)) return void this.#drop(sender, 'ahead')
    return !this.#isExpired(entry) && this.#deps.isMember(entry.node) ? entry : undefined
  }

  /** Accepts an entry and claim that supersede the node's row. */
  #accept(entry: Entry, claim: Claim, since: MonotonicMs): void {
    // It is a claim that this node is away, or an entry of an earlier run.
    if (entry.node === this.#deps.self) return this.#signAbove(entry.version)
    if (this.#book.get(entry.node) === undefined && this.#book.size >= ENTRIES_MAX) {
      const oldest = claim === 'alive' ? this.#book.oldestUnreachable() : undefined
      if (oldest === undefined) return
      this.#forget(oldest.entry.node)
    }
    this.#write(entry, claim, since)
  }

  #write(entry: Entry, claim: Claim, since: MonotonicMs): void {
    const { node } = entry
    const [old, oldState] = [this.#book.get(node), this.stateOf(node)]
    this.#states.update(this.#book.set(entry, claim, since), old === undefined, this.#time.now)
    if (old?.claim !== claim || old.entry.isHub !== entry.isHub) this.#areNeighboursStale = true
    if (claim === 'unconfirmed') this.#rumours.delete(node)
    else this.#rumours.set(node, new Set())
    if (old?.entry !== entry || oldState !== this.stateOf(node)) {
      this.#effects.push({ type: 'changed', node })
    }
  }

  #signAbove(version: number): void {
    const next = Math.max(Math.floor(this.#time.unixMs), version + 1)
    this.#own = this.#deps.sign(next, this.#content)
    this.#write(this.#own, 'alive', this.#time.now)
  }

  #forget(node: NodeId): void {
    if (node === this.#deps.self || this.#book.get(node) === undefined) return
    this.#book.delete(node)
    this.#states.forget(node)
    this.#detector.forget(node)
    this.#rumours.delete(node)
    this.#areNeighboursStale = true
    this.#effects.push({ type: 'changed', node })
  }

  #isAhead({ version }: Entry): boolean {
    return version > this.#time.unixMs + AHEAD_MS_MAX
  }

  #isExpired({ version }: Entry): boolean {
    return version < this.#time.unixMs - ENTRY_LIFE_MS
  }

  // ---- spreading

  #round(): void {
    this.#roundAt = this.#time.now + ROUND_MS
    const audience = this.#audience()
    const batches = new Map<NodeId, Row[]>()
    for (const [node, told] of this.#rumours) {
      const row = this.#book.get(node)
      // An accused node is told first, so that it can refute the claim at once.
      const isAccused = row?.claim === 'away' && this.#links.has(node)
      const peers = isAccused ? new Set([node, ...audience]) : audience
      const due = [...peers].filter((peer) => !told.has(peer))
      for (const peer of due.slice(0, FAN_OUT)) {
        told.add(peer)
        if (!batches.has(peer)) batches.set(peer, [])
        if (row !== undefined) batches.get(peer)?.push(row)
      }
      if (due.length <= FAN_OUT) this.#rumours.delete(node)
    }
    for (const [peer, rows] of batches) this.#sendRows(peer, rows)
  }

  /** Returns the linked neighbours in random order, filled up with other linked nodes. */
  #audience(): readonly NodeId[] {
    const peers = new Set(this.#neighbours.filter((peer) => this.#links.has(peer)))
    for (const peer of this.#links) {
      if (peers.size >= AUDIENCE) break
      if (this.#book.get(peer) !== undefined) peers.add(peer)
    }
    return this.#sample([...peers], AUDIENCE)
  }

  #sample(nodes: NodeId[], count: number): NodeId[] {
    const length = Math.min(count, nodes.length)
    const draw = (): NodeId[] => nodes.splice(this.#deps.random.below(nodes.length), 1)
    return Array.from({ length }, draw).flat()
  }

  #sendParts(to: NodeId, theirs: readonly number[]): void {
    const differing = this.#book.hashes.flatMap((hash, part) => (hash === theirs[part] ? [] : part))
    let parts: number[] = []
    let reports: Report[] = []
    for (const [part, rows] of this.#book.rowsOf(differing)) {
      if (parts.length > 0 && reports.length + rows.length > REPORTS_MAX) {
        this.#send(to, { type: 'parts', parts, reports })
        ;[parts, reports] = [[], []]
      }
      parts.push(part)
      reports.push(...this.#reportsOf(rows.slice(0, REPORTS_MAX)))
      this.#sendRows(to, rows.slice(REPORTS_MAX))
    }
    if (parts.length > 0) this.#send(to, { type: 'parts', parts, reports })
  }

  /** Sends the rows of these parts that supersede the peer's. */
  #sendMissing(to: NodeId, parts: readonly number[], reports: readonly Report[]): void {
    const theirs = new Map(reports.map((report) => [report.node, report]))
    const missing = [...this.#book.rowsOf(parts).values()].flat().filter((row) => {
      const report = theirs.get(row.entry.node)
      return report === undefined || compareToRow(report, claimOf(report), row) < 0
    })
    this.#sendRows(to, missing)
  }

  #sendRows(to: NodeId, rows: readonly Row[]): void {
    for (let at = 0; at < rows.length; at += REPORTS_MAX) {
      const reports = this.#reportsOf(rows.slice(at, at + REPORTS_MAX))
      this.#send(to, { type: 'reports', reports })
    }
  }

  #reportsOf(rows: readonly Row[]): Report[] {
    return rows.map((row) => reportOf(row, this.#time.now))
  }

  #send(to: NodeId, message: GossipMessage): void {
    if (this.#links.has(to)) this.#effects.push({ type: 'send', to, message })
  }

  #drop(sender: string, reason: DropReason): void {
    this.#effects.push({ type: 'dropped', sender, reason })
  }

  // ---- timers

  #tick(): void {
    const { now, unixMs } = this.#time
    this.#tickAt = now + TICK_MS
    // Peers have dropped an entry that was signed while the clock was far ahead.
    if (this.#isAhead(this.#own)) this.#signAbove(0)
    if (unixMs - this.#own.version >= REFRESH_MS) this.#signAbove(this.#own.version)
    for (const node of this.#states.tick(now)) this.#effects.push({ type: 'changed', node })
    this.#unlinkedTicks = this.#links.size > 0 ? 0 : this.#unlinkedTicks + 1
    if (this.#unlinkedTicks === 0) this.#detect()
    else if (this.#unlinkedTicks === SUSPECT_TICKS) this.#doubtAll()
    // The rounds may pass a node by, above all one that has no link to its neighbours yet.
    if (++this.#ticks % COMPARE_TICKS === 0 || this.#states.isRefutationOverdue) this.#compare()
    if (this.#areNeighboursStale) this.#chooseNeighbours()
  }

  #detect(): void {
    for (const { node, action } of this.#detector.tick()) {
      if (action === 'claim') {
        const row = this.#book.get(node)
        if (row?.claim === 'alive') this.#write(row.entry, 'away', this.#time.now)
        this.#areNeighboursStale = true
        continue
      }
      for (const peer of new Set([node, ...(action === 'ping' ? [] : this.#helpers())])) {
        this.#send(peer, { type: 'ping', origin: this.#deps.self, target: node })
      }
    }
  }

  /** Chooses peers to forward a ping. A node that is joining may have a link to only one hub. */
  #helpers(): readonly NodeId[] {
    return [...this.#hubs, ...this.#sample([...this.#links], FAN_OUT - 1)]
  }

  /** A node without any link knows nothing about the others, but has no reason to accuse them. */
  #doubtAll(): void {
    for (const { entry, claim } of this.#book.rows()) {
      if (claim !== 'alive' || entry === this.#own) continue
      this.#write(entry, 'unconfirmed', this.#time.now)
    }
  }

  #compare(): void {
    for (const { entry } of this.#book.rows()) if (this.#isExpired(entry)) this.#forget(entry.node)
    const [peer = this.#sample([...this.#links], 1)[0]] = this.#audience()
    if (peer !== undefined) this.#send(peer, { type: 'hashes', hashes: this.#book.hashes })
  }

  #chooseNeighbours(): void {
    this.#areNeighboursStale = false
    const found = neighboursOf(this.#deps.self, this.#book.rows())
    this.#neighbours = [...new Set([...found.successors, ...found.predecessors])]
    this.#hubs = found.hubs
    this.#detector.watch(found.successors)
    // A node that reaches few others dials all, because its neighbours may be gone for good.
    this.#isPartial =
      this.#book.size > this.#meshNodesMax && found.aliveCount > this.#meshNodesMax / 2
    const keep = this.#isPartial
      ? [...this.#neighbours, ...found.hubs, ...found.retried]
      : undefined
    this.#effects.push({ type: 'links', keep })
  }
}
