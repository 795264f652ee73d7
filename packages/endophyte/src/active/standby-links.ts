import { addAbortListener } from 'node:events'
import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import { pause } from '@mycelium/interface/system'
import type { HeldLease } from '@mycelium/lease'
import type { RamPrimary, RamPrimaryEvents } from '@mycelium/ram'
import { KEPT_STANDBY_MS_MAX } from '../constants.ts'
import { CopyProgress } from './copy-progress.ts'
import { LinksCore, type LinksEffect, type LinksInput } from '../core/active/standby-links.ts'
import { STANDBY_WAIT_MS_MAX } from '../core/active/stalls.ts'
import type { DiskSource } from '../disk/disk-source.ts'
import { NotInSyncError } from '../errors.ts'
import type { EndophyteEvents, VmConfig, WatchPeer } from '../host-types.ts'
import { abortWhenMissed, onClosedAfterOutage } from './link-outages.ts'
import type { OutputCommit } from '../checkpoint/output-commit.ts'
import { PeerDialer } from './peer-dialer.ts'
import type { StatusLines } from '../status-lines.ts'
import { listen } from '../listen.ts'

export interface StandbyLinksDeps {
  readonly lease: HeldLease
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly watchPeer?: WatchPeer | undefined
  readonly hasDisk: boolean
  readonly commit: OutputCommit
  readonly lines: StatusLines
  /** Aborts when the guest no longer runs here. */
  readonly signal: AbortSignal
  /** Returns true while a checkpoint waits for the standbys. */
  isSending(): boolean
  /** Returns true if a standby was dropped for a stall, and may not return yet. */
  isExcluded(peer: NodeId): boolean
  /** Called when a channel ends after a long silence, although the standby's kernel answers. */
  timedOut(peer: NodeId): void
  /** Called when a standby has changed its phase. */
  changed(): void
  emit<Name extends 'backup' | 'copy'>(name: Name, detail: EndophyteEvents[Name]): void
}

/** A new channel. The promise resolves when it may be used, with true if its standby is kept. */
interface Opened extends PromiseWithResolvers<boolean> {
  readonly channel: BulkChannel
}

/**
 * The active host's connections to its standbys: it opens, watches and ends them. This is the I/O
 * shell around {@link LinksCore}.
 */
export class StandbyLinks {
  readonly #deps: StandbyLinksDeps
  readonly #dialer: PeerDialer
  readonly #core: LinksCore<Opened>
  /** Aborts when no kept standby is awaited any more. */
  readonly #ready = new AbortController()
  readonly #linkGraceMs: number | undefined
  /** The channels in use, including those on which a disk is still being resynced. */
  readonly #channels = new Map<NodeId, BulkChannel>()
  #primary: RamPrimary | undefined
  #disk: DiskSource | undefined

  /** @param kept - the standbys that have the checkpoint with which the guest migrated here */
  constructor(deps: StandbyLinksDeps, config: VmConfig, kept: readonly NodeId[]) {
    const { vm, peers, linkGraceMs } = config
    this.#deps = deps
    this.#linkGraceMs = linkGraceMs
    const { channels, clock, lease, signal, commit, hasDisk, isExcluded } = deps
    this.#core = new LinksCore({ lasts: lease.lasts === true, hasDisk, kept })
    this.#dialer = new PeerDialer(
      {
        ...{ channels, clock, signal, isExcluded },
        purpose: `vm/${vm}/ram/${lease.epoch}`,
        isAttached: (peer) => this.#attached().includes(peer),
        // A new channel keeps a standby from taking over, and a late host could not use it.
        mayOpen: () => commit.leaseTimer.untilInTime(),
        attach: (channel) =>
          this.#attach(channel).catch((error: unknown) => {
            this.#step({ type: 'give-up', peers: [channel.remote] })
            throw error
          }),
      },
      peers,
    )
  }

  /**
   * Starts connecting. Resolves when the first checkpoint may be taken.
   * @param disk - absent if the guest has none
   */
  async start(primary: RamPrimary, disk: DiskSource | undefined): Promise<void> {
    this.#primary = primary
    this.#disk = disk
    this.#listenTo(primary)
    this.#dialer.start()
    if (this.#core.awaited.length > 0) await this.#awaitKept()
    disk?.endContinuation()
  }

  /** Sets the nodes that may be standbys. Connects to new ones and detaches removed ones. */
  setPeers(peers: readonly NodeId[]): void {
    this.#dialer.setPeers(peers)
    // Before the start, the guest does not run yet and the record must not change.
    const removed = this.#core.awaited.filter((id) => !peers.includes(id))
    if (this.#primary) this.#step({ type: 'give-up', peers: removed })
    for (const id of this.#attached()) if (!peers.includes(id)) void this.#primary?.detach(id)
  }

  get peers(): readonly NodeId[] {
    return this.#dialer.peers
  }

  /** Connects to a standby that is no longer excluded. */
  redial(peer: NodeId): void {
    this.#dialer.redial(peer)
  }

  get hasChannels(): boolean {
    return this.#channels.size > 0
  }

  channelTo(peer: NodeId): BulkChannel | undefined {
    return this.#channels.get(peer)
  }

  /** Returns the standbys that have yet to take or acknowledge data, with the bytes exchanged. */
  owing(): ReadonlyMap<NodeId, number> {
    const awaited = this.#primary?.standbys().filter(({ isAwaited }) => isAwaited) ?? []
    return new Map(
      [...this.#channels].flatMap(([id, channel]) => {
        const { acceptedBytes, acknowledgedBytes, receivedBytes } = channel.stats()
        const owes = acceptedBytes > acknowledgedBytes || awaited.some((one) => one.id === id)
        return owes ? [[id, acknowledgedBytes + receivedBytes] as const] : []
      }),
    )
  }

  /** Disconnects these standbys, so that one of them takes over if it can reach the grantor. */
  detach(peers: readonly NodeId[]): void {
    // The caller may be handling an event of the primary, which is not reentrant.
    queueMicrotask(() => {
      for (const id of peers) void this.#primary?.detach(id)
    })
  }

  /** Returns true if this standby is connected, and has shown that it holds a checkpoint. */
  hasCheckpoint(peer: NodeId): boolean {
    const { phase, isResuming } = this.#primary?.standbys().find(({ id }) => id === peer) ?? {}
    return phase === 'in-sync' || isResuming === true
  }

  /** Returns true if this standby was kept across a migration, and has yet to connect. */
  isAwaited(peer: NodeId): boolean {
    return this.#core.awaited.includes(peer)
  }

  leaseChanged(isInTime: boolean): void {
    this.#step({ type: 'lease-time', isInTime })
  }

  confirmed(numbers: readonly number[]): void {
    this.#step({ type: 'confirmed', numbers })
  }

  #step(input: LinksInput<Opened>): void {
    for (const effect of this.#core.step(input)) this.#perform(effect)
  }

  #perform(effect: LinksEffect<Opened>): void {
    switch (effect.type) {
      case 'confirm':
        return this.#watchAndConfirm(effect.channel.channel, effect.number)
      case 'use':
        return effect.channel.resolve(effect.isKept)
      case 'refuse':
        return effect.channel.reject(new NotInSyncError(effect.why))
      case 'drop':
        // The caller may be handling an event of the primary, which is not reentrant.
        return queueMicrotask(() => this.#drop(effect.channel))
      case 'left':
        return this.#deps.commit.protect(effect)
      case 'ready':
        return this.#ready.abort()
    }
  }

  /** Resolves when each kept standby has arrived or was given up, or the guest has ended here. */
  async #awaitKept(): Promise<void> {
    const { clock, signal } = this.#deps
    await pause(KEPT_STANDBY_MS_MAX, AbortSignal.any([signal, this.#ready.signal]), clock)
    if (!signal.aborted) this.#step({ type: 'give-up', peers: this.#core.awaited })
  }

  #attached(): readonly NodeId[] {
    return this.#primary?.standbys().map(({ id }) => id) ?? []
  }

  #listenTo(primary: RamPrimary): void {
    const { commit, lines, signal, changed, emit } = this.#deps
    listen<RamPrimaryEvents>(primary, signal, {
      'backup:phase': ({ id, phase }) => {
        emit('backup', { id, phase })
        if (phase === 'in-sync') lines.over(`standby ${id}`)
        this.#step({ type: 'phase', peer: id, phase, hasCheckpoint: this.hasCheckpoint(id) })
        changed()
      },
      'backup:lost': ({ id, reason }) => {
        emit('backup', { id, phase: 'lost', reason: reason.message })
        lines.say(`${id} is no longer a standby: ${reason.message}`, `standby ${id}`)
        this.#step({ type: 'lost', peer: id })
        this.#dialer.redial(id)
      },
      acknowledged: ({ name, by }) =>
        commit.protect({ type: 'acknowledged', epoch: name.counter, by }),
    })
  }

  async #attach(channel: BulkChannel): Promise<void> {
    const { remote } = channel
    this.#limitOutages(channel)
    const opened = { ...Promise.withResolvers<boolean>(), channel }
    const mustStay = this.#deps.commit.mustStay(remote)
    this.#step({ type: 'opened', channel: opened, peer: remote, mustStay })
    const isKept = await opened.promise
    this.#keepUntilClosed(channel)
    const progress = new CopyProgress(this.#deps, channel)
    try {
      const disk = this.#disk
      const memory = disk ? await this.#join(disk, channel, { isKept, progress }) : channel
      if (!this.#dialer.isPeer(remote)) throw new NotInSyncError(`${remote} is no longer a peer`)
      this.#primary?.attach(memory)
    } catch (error) {
      progress.end()
      throw error
    }
    if (this.#primary && !isKept) void progress.followMemory(this.#primary)
  }

  #keepUntilClosed(channel: BulkChannel): void {
    const { remote } = channel
    if (channel.state === 'closed') return
    this.#channels.set(remote, channel)
    channel.addEventListener('closed', () => {
      if (this.#channels.get(remote) === channel) this.#channels.delete(remote)
    })
  }

  #limitOutages(channel: BulkChannel): void {
    const { clock, commit, isSending } = this.#deps
    const graceMs = this.#linkGraceMs
    // Under a late lease the record cannot change, so dropping a standby would release nothing.
    const isNeeded = (): boolean => isSending() && commit.leaseTimer.isInTime
    if (graceMs !== undefined) abortWhenMissed(channel, { clock, graceMs, isNeeded })
  }

  #watchAndConfirm(channel: BulkChannel, number: number): void {
    const { clock, commit, watchPeer, timedOut } = this.#deps
    const closed = new AbortController()
    const signal = AbortSignal.any([closed.signal, this.#deps.signal])
    const forget = (): void => this.#step({ type: 'closed', number })
    if (channel.state === 'closed' || signal.aborted) return forget()
    channel.addEventListener('closed', () => closed.abort())
    // Node keeps a combined signal alive for as long as it has a listener.
    signal.addEventListener('abort', forget, { once: true })
    let isUp = watchPeer !== undefined
    onClosedAfterOutage(channel, { clock, ms: STANDBY_WAIT_MS_MAX }, () => {
      if (isUp) timedOut(channel.remote)
    })
    watchPeer?.({ channel, role: 'active', signal }, (isDown) => {
      isUp = !isDown
      this.#step({ type: 'machine', number, isDown })
    })
    commit.protect({ type: 'opened', channel: number })
  }

  #drop({ channel, reject }: Opened): void {
    const error = new NotInSyncError(`the machine of ${channel.remote} does not respond`)
    reject(error)
    if (channel.state === 'closed' || this.#deps.signal.aborted) return
    this.#deps.lines.say(error.message)
    channel.abort(error)
  }

  /** Resyncs the standby's disk unless it is kept, and returns the channel for its memory. */
  async #join(
    disk: DiskSource,
    channel: BulkChannel,
    { isKept, progress }: { readonly isKept: boolean; readonly progress: CopyProgress },
  ): Promise<BulkChannel> {
    const { lines, signal } = this.#deps
    const { remote } = channel
    using _ = addAbortListener(signal, () => channel.abort(errorOf(signal.reason)))
    try {
      return await (isKept
        ? disk.continue(channel)
        : disk.join(channel, (fraction) => progress.diskCopied(fraction)))
    } catch (error) {
      const text = `${remote} could not resync the guest's disk: ${messageOf(error)}`
      if (!signal.aborted) lines.say(text, `standby ${remote}`)
      throw error
    }
  }
}
