import type { BulkChannel, BulkChannelProvider, Clock, NodeId } from '@mycelium/interface'
import { errorOf, messageOf } from '@mycelium/interface/errors'
import type { HeldLease } from '@mycelium/lease'
import type { StandbyPhase, RamPrimary } from '@mycelium/ram'
import type { DiskSource } from './disk/disk-source.ts'
import { NotInSyncError } from './errors.ts'
import type { EndophyteEvents, VmConfig, WatchPeer } from './host-types.ts'
import { KeptStandbys } from './kept-standbys.ts'
import type { OutputCommit } from './output-commit.ts'
import { PeerDialer } from './peer-dialer.ts'
import type { StatusLines } from './status-lines.ts'

export interface StandbyLinksDeps {
  readonly lease: HeldLease
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly watchPeer?: WatchPeer | undefined
  readonly commit: OutputCommit
  readonly lines: StatusLines
  /** Aborts when the guest no longer runs here. */
  readonly signal: AbortSignal
  /** Called when a standby has changed its phase. */
  changed(): void
  emit(name: 'backup', detail: EndophyteEvents['backup']): void
}

/** The active host's connections to its standbys: it opens, watches and ends them. */
export class StandbyLinks {
  readonly #deps: StandbyLinksDeps
  readonly #dialer: PeerDialer
  readonly #kept: KeptStandbys
  #primary: RamPrimary | undefined
  #disk: DiskSource | undefined

  /** @param kept - the standbys that have the checkpoint with which the guest migrated here */
  constructor(deps: StandbyLinksDeps, { vm, peers }: VmConfig, kept: readonly NodeId[]) {
    this.#deps = deps
    const { channels, clock, lease, signal, commit } = deps
    const dropped = (standby: NodeId): void => commit.protect({ type: 'left', standby })
    this.#kept = new KeptStandbys({ clock, signal, dropped }, kept)
    this.#dialer = new PeerDialer(
      {
        ...{ channels, clock, signal },
        purpose: `vm/${vm}/ram/${lease.epoch}`,
        isAttached: (peer) => this.#attached().includes(peer),
        // A new channel keeps a standby from taking over, and a late host could not use it.
        mayOpen: () => commit.leaseTimer.untilInTime(),
        attach: (channel) =>
          this.#attach(channel).catch((error: unknown) => {
            this.#kept.drop(channel.remote)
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
    await this.#kept.wait()
    disk?.endContinuation()
  }

  /** Sets the nodes that may be standbys. Connects to new ones and detaches removed ones. */
  setPeers(peers: readonly NodeId[]): void {
    this.#dialer.setPeers(peers)
    // Before the start, the guest does not run yet and the record must not change.
    if (this.#primary) this.#kept.dropAllBut(peers)
    for (const id of this.#attached()) if (!peers.includes(id)) void this.#primary?.detach(id)
  }

  /** Disconnects all standbys, so that one of them takes over if it can reach the grantor. */
  detachAll(): void {
    // The caller may be handling an event of the primary, which is not reentrant.
    queueMicrotask(() => {
      for (const id of this.#attached()) void this.#primary?.detach(id)
    })
  }

  /** Returns true if this standby is connected, and has shown that it holds a checkpoint. */
  hasCheckpoint(peer: NodeId): boolean {
    const { phase, isResuming } = this.#primary?.standbys().find(({ id }) => id === peer) ?? {}
    return phase === 'in-sync' || isResuming === true
  }

  /** Returns true if this standby was kept across a migration, and has yet to connect. */
  isAwaited(peer: NodeId): boolean {
    return this.#kept.isAwaited(peer)
  }

  #attached(): readonly NodeId[] {
    return this.#primary?.standbys().map(({ id }) => id) ?? []
  }

  #listenTo(primary: RamPrimary): void {
    const { commit, lines, signal, changed, emit } = this.#deps
    primary.addEventListener(
      'backup:phase',
      ({ detail: { id, phase } }) => {
        emit('backup', { id, phase })
        if (phase === 'in-sync') lines.over(`standby ${id}`)
        else if (this.#kept.isAwaited(id)) this.#keptChanged(id, phase)
        else if (phase !== 'joining') commit.protect({ type: 'left', standby: id })
        changed()
      },
      { signal },
    )
    primary.addEventListener(
      'backup:lost',
      ({ detail: { id, reason } }) => {
        emit('backup', { id, phase: 'lost', reason: reason.message })
        lines.say(`${id} is no longer a standby: ${reason.message}`, `standby ${id}`)
        commit.protect({ type: 'left', standby: id })
        this.#kept.drop(id)
        this.#dialer.redial(id)
      },
      { signal },
    )
    primary.addEventListener(
      'acknowledged',
      ({ detail: { name, by } }) =>
        commit.protect({ type: 'acknowledged', epoch: name.counter, by }),
      { signal },
    )
  }

  #keptChanged(id: NodeId, phase: StandbyPhase): void {
    if (this.hasCheckpoint(id)) this.#kept.arrived(id)
    else if (phase !== 'greeting') this.#kept.drop(id)
  }

  async #attach(channel: BulkChannel): Promise<void> {
    const { commit, lease } = this.#deps
    const { remote } = channel
    const isKept = this.#kept.isAwaited(remote)
    if (this.#disk !== undefined && !isKept && commit.mustStay(remote)) {
      throw new NotInSyncError(`${remote} may still take over, so its disk cannot be resynced yet`)
    }
    if (lease.lasts === true) await this.#watchAndConfirm(channel)
    const memory =
      this.#disk === undefined ? channel : await this.#join(this.#disk, channel, isKept)
    if (!this.#dialer.isPeer(remote)) throw new NotInSyncError(`${remote} is no longer a peer`)
    this.#primary?.attach(memory)
  }

  /** Ends the channel as soon as its machine is down. Resolves when the channel may be used. */
  async #watchAndConfirm(channel: BulkChannel): Promise<void> {
    const { commit, watchPeer, lines } = this.#deps
    if (channel.state === 'closed') throw new NotInSyncError(`${channel.remote} has refused`)
    const closed = new AbortController()
    channel.addEventListener('closed', () => closed.abort(new Error('the channel was closed')))
    const signal = AbortSignal.any([closed.signal, this.#deps.signal])
    let isStillDown = false
    const drop = (): void => {
      if (!isStillDown || signal.aborted) return
      const text = `the machine of ${channel.remote} does not respond`
      lines.say(text)
      channel.abort(new NotInSyncError(text))
    }
    watchPeer?.({ channel, role: 'active', signal }, (isDown) => {
      isStillDown = isDown
      // Under a late lease, output needs this standby and no new channel could replace this one.
      if (isDown) void commit.leaseTimer.untilInTime().then(drop)
    })
    await commit.confirm(AbortSignal.any([signal, commit.leaseTimer.late]))
  }

  /** Resyncs the standby's disk unless it is kept, and returns the channel for its memory. */
  async #join(disk: DiskSource, channel: BulkChannel, isKept: boolean): Promise<BulkChannel> {
    const { lines, signal } = this.#deps
    const { remote } = channel
    const end = (): void => channel.abort(errorOf(signal.reason))
    signal.addEventListener('abort', end)
    try {
      return await (isKept ? disk.continue(channel) : disk.join(channel))
    } catch (error) {
      const text = `${remote} could not resync the guest's disk: ${messageOf(error)}`
      if (!signal.aborted) lines.say(text, `standby ${remote}`)
      throw error
    } finally {
      signal.removeEventListener('abort', end)
    }
  }
}
