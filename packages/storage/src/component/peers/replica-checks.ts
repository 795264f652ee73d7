import type { Clock, NodeId } from '@mycelium/interface'
import { pause, within } from '@mycelium/interface/system'
import {
  type CheckedRecord,
  type ReplicaPresence,
  withPresence,
} from '../../core/replica-presence.ts'
import { copyOn, type CopyRecord, isInSync, type VolumeRecord } from '../../core/record.ts'
import { copyName } from '../../data-path.ts'
import type { PeerRpc } from '../peer-rpc.ts'
import type { LeaseHolderClient } from '../leases/lease-holder-client.ts'
import type { Members } from './members.ts'

/** An answer is reused for this long before its node is asked again. */
const POLL_INTERVAL_MS = 2_000
/** An older answer no longer counts. A poll that times out takes 6 s. */
const ANSWER_AGE_MS_MAX = 15_000
/** A node that has not responded for this long is treated as unreachable. */
export const SILENT_MS = 10_000
/** `status` waits this long for fresh answers. The node allows 2 s. */
const REFRESH_MS = 1_500
/** This bounds the second read of a record, which needs a quorum. */
const REREAD_MS = 2_000

interface ReplicaChecksDeps {
  readonly clock: Clock
  readonly rpc: Pick<PeerRpc, 'ask'>
  readonly holders: Pick<LeaseHolderClient, 'leaseState'>
  readonly members: Pick<Members, 'isReached' | 'isRemoved'>
}

interface Result {
  readonly disk: string
  readonly presence: ReplicaPresence
  readonly askedAt: number
  readonly failingSince?: number
}

interface Inventory {
  readonly askedAt: number
  readonly disks: Promise<ReadonlySet<string>>
}

export interface RecordedVolume {
  readonly id: string
  readonly record: VolumeRecord
}

/**
 * Asks nodes whether they have the replicas that the records give them. One request for the
 * inventory of a node confirms all its replicas. Only the others are asked for one by one, which
 * nodes of older releases answer too.
 */
export class ReplicaChecks {
  readonly #deps: ReplicaChecksDeps
  /** The last results, by volume id and node. */
  readonly #results = new Map<string, Map<NodeId, Result>>()
  readonly #inventories = new Map<NodeId, Inventory>()

  constructor(deps: ReplicaChecksDeps) {
    this.#deps = deps
  }

  /** Adds the last findings to a record, without asking anybody. */
  checked({ id, record }: RecordedVolume): CheckedRecord {
    return withPresence(record, (copy) => this.#presenceOf(id, copy))
  }

  /** Like {@link checked} for a node that asks nobody: a reachable node has its replica. */
  assumed({ record }: RecordedVolume): CheckedRecord {
    const { members } = this.#deps
    return withPresence(record, ({ node }) =>
      members.isRemoved(node) ? 'removed' : members.isReached(node) ? 'present' : 'away',
    )
  }

  /** Renews the findings that are due. It never rejects. */
  async poll(volume: RecordedVolume, signal: AbortSignal): Promise<void> {
    await this.#renew(volume, this.#deps.clock.now() - POLL_INTERVAL_MS, signal)
  }

  /** Renews all findings. A replica whose node does not confirm it in time becomes unchecked. */
  async refresh(volumes: readonly RecordedVolume[], signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps
    const since = clock.now()
    const done = new AbortController()
    const renewing = volumes.map((volume) => {
      const copies = this.checked(volume).copies.filter(({ presence }) => presence !== 'silent')
      return this.#renew({ ...volume, record: { ...volume.record, copies } }, since, signal)
    })
    void Promise.all(renewing).then(() => done.abort())
    await pause(REFRESH_MS, done.signal, clock)
    for (const results of this.#results.values()) {
      for (const [node, result] of results) {
        if (result.presence === 'present' && result.askedAt < since)
          results.set(node, { ...result, presence: 'unchecked' })
      }
    }
  }

  /**
   * Has every node check its replica now. It never rejects.
   *
   * @param silent - nodes that did not answer before, and are not waited for again
   */
  async check(
    volume: RecordedVolume,
    signal: AbortSignal,
    silent = new Set<NodeId>(),
  ): Promise<void> {
    const asking = this.#askable(volume).map(async (copy) => {
      if (this.#presenceOf(volume.id, copy) === 'silent') return
      if (silent.has(copy.node)) this.#note(volume.id, copy, this.#deps.clock.now(), undefined)
      else if ((await this.#ask(volume, copy, signal)) === undefined) silent.add(copy.node)
    })
    await Promise.all(asking)
  }

  /** Works like {@link check}, but ends as soon as one replica in sync is found. */
  async findOne(volume: RecordedVolume, signal: AbortSignal): Promise<void> {
    const found = Promise.withResolvers<void>()
    const asking = this.#askable(volume).map(async (copy) => {
      if ((await this.#ask(volume, copy, signal)) === 'present' && isInSync(copy)) found.resolve()
    })
    await Promise.race([found.promise, Promise.all(asking)])
  }

  /** Notes that the nodes have just created these replicas. */
  noteCreated({ id, record }: RecordedVolume): void {
    for (const copy of record.copies) this.#note(id, copy, this.#deps.clock.now(), 'present')
  }

  /** Drops what is too old to count, such as the results for deleted volumes. */
  prune(): void {
    const oldest = this.#deps.clock.now() - ANSWER_AGE_MS_MAX
    for (const known of [this.#inventories, ...this.#results.values()])
      for (const [node, { askedAt }] of known) if (askedAt < oldest) known.delete(node)
    for (const [id, results] of this.#results) if (results.size === 0) this.#results.delete(id)
  }

  #presenceOf(id: string, { node, disk }: CopyRecord): ReplicaPresence {
    const { members } = this.#deps
    if (members.isRemoved(node)) return 'removed'
    if (!members.isReached(node)) {
      // The node may return with another disk.
      this.#results.get(id)?.delete(node)
      this.#inventories.delete(node)
      return 'away'
    }
    // A replica that was never in sync has no files that could be missing.
    if (disk === '') return 'present'
    const result = this.#results.get(id)?.get(node)
    return result?.disk === disk ? result.presence : 'unchecked'
  }

  #askable(volume: RecordedVolume): CopyRecord[] {
    return volume.record.copies.filter(
      (copy) =>
        copy.disk !== '' && !['away', 'removed'].includes(this.#presenceOf(volume.id, copy)),
    )
  }

  async #renew(volume: RecordedVolume, since: number, signal: AbortSignal): Promise<void> {
    const { id } = volume
    const renewing = this.#askable(volume).map(async (copy) => {
      const last = this.#results.get(id)?.get(copy.node)
      if (last?.disk === copy.disk && last.askedAt >= since) return
      const { askedAt, disks } = this.#inventoryOf(copy.node, since, signal)
      // An inventory may be a few seconds old, so it cannot show that a missing replica is back.
      if ((await disks).has(copy.disk) && this.#presenceOf(id, copy) !== 'missing')
        this.#note(id, copy, askedAt, 'present')
      else await this.#ask(volume, copy, signal)
    })
    await Promise.all(renewing)
  }

  #inventoryOf(node: NodeId, since: number, signal: AbortSignal): Inventory {
    const { rpc, clock } = this.#deps
    const known = this.#inventories.get(node)
    if (known && known.askedAt >= since) return known
    const askedAt = clock.now()
    const disks = rpc.ask(node, { type: 'inventory' }, signal).then(
      (answer) => new Set(answer.disks),
      () => new Set<string>(), // The request for each replica finds out why.
    )
    this.#inventories.set(node, { askedAt, disks })
    return { askedAt, disks }
  }

  /** Asks one node about its replica. Returns undefined if the node does not respond. */
  async #ask(
    { id, record }: RecordedVolume,
    copy: CopyRecord,
    signal: AbortSignal,
  ): Promise<ReplicaPresence | undefined> {
    const { rpc, clock } = this.#deps
    const askedAt = clock.now()
    const presence = await rpc
      .ask(copy.node, { type: 'copy', name: copyName(id, record) }, signal)
      .then(({ disk }): ReplicaPresence => (disk === copy.disk ? 'present' : 'missing'))
      .catch(() => undefined)
    const isNews = presence === 'missing' && this.#presenceOf(id, copy) !== 'missing'
    if (isNews && !(await this.#isStillRecorded(id, copy, signal))) return 'unchecked'
    if (!signal.aborted) this.#note(id, copy, askedAt, presence)
    return presence
  }

  /** A replica that was moved, refilled or deleted since its record was read is not missing. */
  async #isStillRecorded(id: string, copy: CopyRecord, signal: AbortSignal): Promise<boolean> {
    return await within(REREAD_MS, signal, (until) =>
      this.#deps.holders.leaseState(id, until),
    ).then(
      ({ record }) => copyOn(record, copy.node)?.disk === copy.disk,
      () => true,
    )
  }

  #note(
    id: string,
    copy: CopyRecord,
    askedAt: number,
    presence: ReplicaPresence | undefined,
  ): void {
    const { node, disk } = copy
    const results = this.#results.getOrInsertComputed(id, () => new Map<NodeId, Result>())
    const last = results.get(node)
    // A later result may come from an inventory that is older than the loss.
    if (last && last.askedAt > askedAt && presence !== 'missing') return
    if (presence) return void results.set(node, { disk, askedAt, presence })
    const failingSince = last?.failingSince ?? askedAt
    const isSilent = this.#deps.clock.now() - failingSince >= SILENT_MS
    results.set(node, { disk, askedAt, failingSince, presence: isSilent ? 'silent' : 'unchecked' })
  }
}
