import { randomBytes } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import {
  codeOf,
  ConflictError,
  NotReadyError,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions, FencingLease, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { COPIES_DEFAULT } from '../../core/placement/placement.ts'
import type { ScrubResult } from '../../core/owner/owner-state.ts'
import { copyOn, isInSync, type VolumeRecord } from '../../core/record.ts'
import { StorageExistsError, StorageNotFoundError, StorageWritesLostError } from '../../errors.ts'
import {
  findVolume,
  holdVolume,
  refuseMoving,
  refuseUnfilled,
  requireFullNode,
  signalOf,
} from '../preconditions.ts'
import { type EngineName, scrubResult, VOLUME_COMMANDS, type VolumeView } from '../commands.ts'
import { idsOf, type VolumeDefinition, withRules } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { describeVolume } from '../describe.ts'
import { changeEngine } from './engine-move.ts'
import { placeFirstReplicas } from '../placement/first-replicas.ts'
import { lostWith, promoteStaleReplica } from '../replicas/losses.ts'
import { openVolumeKey, VOLUME_KEY } from '../definitions/secret.ts'
import { renderSize } from '../sizes.ts'
import { afterRollback, refuseRewriting } from '../snapshots/rollback.ts'
import type { FillDisk, Resumption } from '../snapshot-types.ts'
import { engineOf, isOnCeph, newVolumeId } from '../definitions/volume-id.ts'
import type {
  AttachOptions,
  NewVolume,
  UsedVolume,
  VolumeChange,
  Volumes,
  VolumesOfNode,
} from '../volumes.ts'

/**
 * The maximum number of volumes. One node may hold all their leases besides others, and a lease
 * client can hold 256.
 */
const VOLUMES_MAX = 100
const KEY_BYTES = 64

interface Content {
  readonly fill: FillDisk
  readonly resumption: Resumption | undefined
}

/** Implements the volume commands, for users and for other components. */
export class Handlers implements Volumes {
  readonly #deps: VolumeDeps

  constructor(deps: VolumeDeps) {
    this.#deps = deps
  }

  async create(given: NewVolume, options?: AbortOptions): Promise<VolumeView> {
    const signal = requireFullNode(this.#deps, options)
    return await this.#viewOfNew(await this.#create(given, undefined, signal), signal)
  }

  /** See `VolumesOfNode.createVolumeFrom`. */
  async createFrom(
    ...[given, fill, options]: Parameters<VolumesOfNode['createVolumeFrom']>
  ): Promise<VolumeView> {
    const content = { fill, resumption: options?.resumption }
    const signal = requireFullNode(this.#deps, options)
    const found = (await this.#deps.definitions.list({ signal })).find(
      ({ name }) => name === given.name,
    )
    // A filler that is alive has the volume in use.
    const refuseLive = (error: unknown): void => {
      if (codeOf(error) === 'ERR_NODE_CONFLICT') throw new StorageExistsError(given.name)
    }
    if (found?.isFilling && found.fillId !== undefined && found.fillId === content.resumption?.id) {
      await this.#fill(found, content, signal).catch((error: unknown) => {
        refuseLive(error)
        return this.#abandon(found, content, error)
      })
      return await this.#viewOfNew(
        await this.#deps.definitions.find(found.name, { signal }),
        signal,
      )
    }
    if (found?.isFilling) {
      await this.#remove(found, signal).catch((error: unknown) => {
        refuseLive(error)
        throw error
      })
    }
    return await this.#viewOfNew(await this.#create(given, content, signal), signal)
  }

  async #create(
    { belongsTo, ...given }: NewVolume,
    content: Content | undefined,
    signal: AbortSignal,
  ): Promise<VolumeDefinition> {
    const { clock, definitions, engine, members } = this.#deps
    const input = VOLUME_COMMANDS['volume.create'].input.parse(given)
    const { name, sizeBytes, copiesMin, dataClass, on = [], allow = [] } = input
    const needed = input.copies ?? Math.max(copiesMin, members.copiesLeast)
    const { copies = Math.max(COPIES_DEFAULT, needed) } = input
    this.#checkReplicaOptions(input, copiesMin)
    if ((await definitions.list({ signal })).length >= VOLUMES_MAX) {
      throw new NotReadyError(`a network has at most ${VOLUMES_MAX} volumes`, { fix: 'delete one' })
    }
    const id = newVolumeId(name, input.engine ?? this.#deps.defaultEngine)
    if (isOnCeph(id)) await this.#deps.ceph.requireWritable(signal)
    const createdAt = Math.floor(clock.unixMs())
    const plain = withRules(
      { version: 1, name, id, createdAt, copies, dataClass, on, allow, belongsTo },
      input.rules,
    )
    const isSecret = input.encrypt || dataClass === 'critical' || dataClass === 'sensitive'
    const key = isSecret ? randomBytes(KEY_BYTES) : undefined
    const volume = key ? VOLUME_KEY.seal(this.#deps, plain, key) : plain
    await definitions.create({ ...volume, ...(content && { isFilling: true }) }, { signal })
    try {
      const nodes = await placeFirstReplicas(this.#deps, volume, { sizeBytes, needed }, signal)
      await engine.create(id, { sizeBytes, copiesMin, ...(key && { key }) }, nodes, { signal })
      if (await definitions.wasDeleted(id, { signal })) throw new StorageNotFoundError(name)
      if (content) await this.#fill(volume, content, signal)
    } catch (error) {
      await this.#abandon(volume, content, error)
    }
    return volume
  }

  /** Removes a partly created volume, unless another attempt will continue with it, and throws. */
  async #abandon(
    volume: VolumeDefinition,
    content: Content | undefined,
    error: unknown,
  ): Promise<never> {
    if (content?.resumption?.isExpectedAfter(error)) throw error
    await this.#remove(volume, this.#deps.stopped).catch((why: unknown) =>
      this.#deps.logger.log('warn', 'a partly created volume was not removed', {
        volume: volume.name,
        why: String(why),
      }),
    )
    throw error
  }

  async #fill(
    volume: VolumeDefinition,
    { fill, resumption }: Content,
    signal: AbortSignal,
  ): Promise<void> {
    const { definitions } = this.#deps
    const key = openVolumeKey(this.#deps, volume)
    await using held = await holdVolume(this.#deps, volume, { ...(key && { key }), signal })
    if (resumption)
      await definitions.change(volume, (now) => ({ ...now, fillId: resumption.id }), { signal })
    await unlessAborted(fill(held.volume), signal)
    await held.volume.flush({ signal })
    await definitions.change(volume, ({ isFilling: _, fillId: __, ...now }) => now, { signal })
  }

  async list(options: AbortOptions): Promise<VolumeView[]> {
    const signal = signalOf(this.#deps, options)
    const views: VolumeView[] = []
    const silent = new Set<NodeId>()
    for (const volume of await this.#deps.definitions.list({ signal }))
      views.push(await this.#view(volume, signal, silent))
    return views
  }

  async show(name: string, options?: AbortOptions): Promise<VolumeView> {
    const signal = signalOf(this.#deps, options)
    return await this.#view(await this.#deps.definitions.find(name, { signal }), signal)
  }

  async change(name: string, change: VolumeChange, options?: AbortOptions): Promise<void> {
    const { definitions, members } = this.#deps
    const signal = requireFullNode(this.#deps, options)
    const input = VOLUME_COMMANDS['volume.change'].input.parse({ ...change, name })
    const { volume, record } = await findVolume(this.#deps, name, signal, { needsCopy: false })
    this.#checkReplicaOptions(input, record.copiesMin)
    if (input.allow) await this.#refuseLockOut({ ...volume, allow: input.allow }, signal)
    const changed = (now: VolumeDefinition): VolumeDefinition => {
      const { copies = now.copies, on = now.on, allow = now.allow, rules = now.rules } = input
      const next = withRules({ ...now, copies, on, allow }, rules)
      if (!VOLUME_KEY.isHeld(this.#deps, next)) return next
      return VOLUME_KEY.share(this.#deps, next, members.usersOf(next))
    }
    if (volume.version === 1) await this.#refuseOutdated(changed(volume), signal)
    if (!isDeepStrictEqual(changed(volume), volume))
      await definitions.change(volume, changed, { signal })
  }

  async changeEngine(
    { name, engine }: { readonly name: string; readonly engine: EngineName },
    options: AbortOptions,
  ): Promise<VolumeView> {
    await changeEngine(this.#deps, name, engine, requireFullNode(this.#deps, options))
    return await this.show(name, options)
  }

  async resize(name: string, sizeBytes: number, options: AbortOptions): Promise<VolumeView> {
    const signal = requireFullNode(this.#deps, options)
    const { volume, record } = await findVolume(this.#deps, name, signal)
    refuseMoving(volume)
    if (sizeBytes < record.sizeBytes) {
      throw new UsageError(`volume ${name} has ${renderSize(record.sizeBytes)}, and can only grow`)
    }
    await this.#refuseGrowth(name, record, sizeBytes - record.sizeBytes, signal)
    await this.#deps.holders.performWithRetry(volume, { type: 'resize', sizeBytes }, signal)
    return await this.#view(volume, signal)
  }

  async scrub(name: string, options: AbortOptions): Promise<ScrubResult> {
    const signal = requireFullNode(this.#deps, options)
    const { volume } = await findVolume(this.#deps, name, signal)
    if (isOnCeph(volume.id))
      throw new UsageError(`volume ${name} is on Ceph, which scrubs its own data`)
    const { scrubbed } = await this.#deps.holders.performWithRetry(
      volume,
      { type: 'scrub' },
      signal,
    )
    return scrubResult.parse(scrubbed)
  }

  async acceptLoss(
    { name, from }: { readonly name: string; readonly from?: string | undefined },
    options: AbortOptions,
  ): Promise<ResultOf<(typeof VOLUME_COMMANDS)['volume.accept-loss']>> {
    const signal = requireFullNode(this.#deps, options)
    const { volume } = await findVolume(this.#deps, name, signal, { needsCopy: false })
    const { node, behind } = await promoteStaleReplica(this.#deps, { volume, from }, signal)
    this.#deps.logger.log('warn', 'a loss of writes was accepted', {
      volume: name,
      node,
      ...behind,
    })
    return { node, ...(behind && { lost: behind }) }
  }

  async remove(name: string, options?: AbortOptions): Promise<void> {
    const signal = requireFullNode(this.#deps, options)
    await this.#remove(await this.#deps.definitions.find(name, { signal }), signal)
  }

  async attach(name: string, options: AttachOptions = {}): Promise<UsedVolume> {
    const { self, engine, holders, openVolumes, members } = this.#deps
    const signal = signalOf(this.#deps, options)
    const { volume, record } = await findVolume(this.#deps, name, signal, {
      needsCopy: options.wait !== true,
    })
    refuseUnfilled(volume)
    refuseMoving(volume)
    if (!members.usersOf(volume).includes(self)) {
      const allow = [...volume.allow, self].join()
      throw new NotReadyError(`this node may not use volume ${name}`, {
        fix: `on a full node, mycelium volume change ${name} --allow ${allow}`,
      })
    }
    if ((options.resume ?? record.continuity) !== record.continuity)
      throw new StorageWritesLostError(name)
    const key = openVolumeKey(this.#deps, volume)
    const { ttlMs: _ttlMs, wait: _wait, ...how } = options
    const acquire = (until: AbortSignal) => holders.acquire(volume, options, until)
    const open = async (lease: FencingLease, until: AbortSignal): Promise<UsedVolume> => {
      await refuseRewriting(this.#deps, volume, until)
      const opening = { ...how, ...(key && { key }), signal: until }
      return { ...(await engine.attach(volume.id, lease, opening)), lease }
    }
    return await afterRollback(this.#deps, volume, { wait: options.wait === true, signal }, () =>
      openVolumes.use(volume, { acquire, open }, signal),
    )
  }

  /** Returns the engine of a volume, if this node has heard of it. */
  engineOf(name: string | undefined): EngineName | undefined {
    const volume = this.#deps.definitions.all.find((one) => one.name === name)
    return volume && engineOf(volume.id)
  }

  /** Rejects if the volume belongs to another resource, such as a VM. */
  async refuseOwned(name: string, options: AbortOptions): Promise<void> {
    const { belongsTo } = await this.#deps.definitions.find(name, options)
    if (belongsTo !== undefined)
      throw new ConflictError(
        `volume ${name} belongs to ${belongsTo}, and is used and deleted with it`,
      )
  }

  /** Lists the data and keys that this node has and no other reachable node has. */
  async irreplaceable(options: AbortOptions): Promise<string[]> {
    const { self, definitions, holders, members } = this.#deps
    const signal = signalOf(this.#deps, options)
    const isOtherReachable = (node: NodeId): boolean => node !== self && members.isReached(node)
    const found: string[] = []
    for (const { id, name, keys = {} } of await definitions.list({ signal })) {
      const { record } = await holders.leaseState(id, signal)
      const inSync = record?.copies.filter(isInSync).map(({ node }) => node) ?? []
      if (inSync.includes(self) && !inSync.some(isOtherReachable))
        found.push(`the data of volume ${name}`)
      // Only authorities can share a key with other nodes.
      if (
        self in keys &&
        !members.authorities.some((node) => isOtherReachable(node) && node in keys)
      )
        found.push(`the key of volume ${name}`)
    }
    return found
  }

  lostWith(node: NodeId, options: AbortOptions): Promise<string[]> {
    return lostWith(this.#deps, node, signalOf(this.#deps, options))
  }

  /** Returns a new volume's status, with a warning for each node whose disk is overcommitted. */
  async #viewOfNew(volume: VolumeDefinition, signal: AbortSignal): Promise<VolumeView> {
    const { rpc, holders, openVolumes, replicas } = this.#deps
    const { id } = volume
    const leaseState = await holders.leaseState(id, signal)
    if (leaseState.record) replicas.noteCreated({ id, record: leaseState.record })
    const view = describeVolume(volume, { ...leaseState, ...openVolumes.useOf(id) }, this.#deps)
    const asking = (leaseState.record?.copies ?? []).map(async ({ node }) => {
      // Nodes of older releases do not answer this.
      const room = await rpc.ask(node, { type: 'room' }, signal).catch(() => undefined)
      if (room === undefined || room.unwrittenBytes <= room.freeBytes) return []
      return [
        `the volumes on ${node} can grow by ${renderSize(room.unwrittenBytes)}, and its disk has ` +
          `${renderSize(room.freeBytes)} free. Writes wait when it is full.`,
      ]
    })
    const warnings = (await Promise.all(asking)).flat()
    return warnings.length > 0 ? { ...view, warnings } : view
  }

  /**
   * Rejects growth that a replica's node has no space for. Growth cannot be undone, and a replica
   * that is too large for every node could not be replaced.
   */
  async #refuseGrowth(
    name: string,
    { copies }: VolumeRecord,
    addedBytes: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { members } = this.#deps
    const replicaNodes = copies
      .filter(({ node, isLeaving }) => !isLeaving && members.isReached(node))
      .map(({ node }) => node)
    const measured = await members.measure(members.describe(replicaNodes), signal)
    const tight = measured.find(({ freeBytes }) => freeBytes < addedBytes)
    if (tight === undefined) return
    throw new NotReadyError(
      `volume ${name} would grow by ${renderSize(addedBytes)}, and ${tight.node}, ` +
        `which has a replica, has ${renderSize(tight.freeBytes)} free`,
      { fix: 'ask for less, or free space there' },
    )
  }

  /**
   * Rejects a change that takes access from the current user. Locked out of the other replicas, it
   * would write only to its own, or wait forever.
   */
  async #refuseLockOut(wanted: VolumeDefinition, signal: AbortSignal): Promise<void> {
    const { name, belongsTo } = wanted
    if (belongsTo !== undefined) return // The owning resource ends its use itself.
    const { usedOn } = await this.#view(wanted, signal)
    if (usedOn === undefined || this.#deps.members.usersOf(wanted).includes(usedOn)) return
    throw new ConflictError(`volume ${name} is in use on ${usedOn}`, {
      remedy: `there, mycelium volume unmount ${name}`,
    })
  }

  /** Rejects if a node that has or uses the volume could no longer read its definition. */
  async #refuseOutdated(wanted: VolumeDefinition, signal: AbortSignal): Promise<void> {
    const outdated = this.#deps.members.outdatedFor(wanted)
    if (outdated.length === 0) return
    const { holder, record } = await this.#deps.holders.leaseState(wanted.id, signal)
    const found = outdated.find((node) => node === holder || copyOn(record, node))
    if (found === undefined) return
    throw new NotReadyError(`${found} runs a release without --require`, {
      fix: 'update mycelium there',
    })
  }

  /** Deletes the definition last, so an interrupted deletion stays visible and can be repeated. */
  async #remove(volume: VolumeDefinition, signal: AbortSignal): Promise<void> {
    // A move that is resumed after an interrupted deletion must not trust a half-erased target.
    const fromStart = (now: VolumeDefinition): VolumeDefinition =>
      now.move ? { ...now, move: { ...now.move, copiedBytes: 0 } } : now
    if (volume.move) await this.#deps.definitions.change(volume, fromStart, { signal })
    for (const id of idsOf(volume)) await this.#deps.holders.remove({ ...volume, id }, signal)
    await this.#deps.definitions.delete(volume, { signal: this.#deps.stopped })
  }

  /** @param silent - nodes that did not answer, and are not waited for again */
  async #view(
    volume: VolumeDefinition,
    signal: AbortSignal,
    silent = new Set<NodeId>(),
  ): Promise<VolumeView> {
    const { rpc, holders, openVolumes, members, replicas } = this.#deps
    const { id } = volume
    const leaseState = await holders.leaseState(id, signal)
    const { holder, record } = leaseState
    const checking = record && replicas.check({ id, record }, signal, silent)
    const said =
      holder !== undefined && members.isReached(holder) && !silent.has(holder)
        ? await rpc.ask(holder, { type: 'use', id }, signal).catch(() => void silent.add(holder))
        : undefined
    const use = said ?? { ...openVolumes.useOf(id), isUsed: holder !== undefined }
    await checking
    if (record?.clients) await this.#deps.ceph.check(id, signal)
    return describeVolume(volume, { ...leaseState, ...use }, this.#deps, members.drainOf)
  }

  #checkReplicaOptions({ copies, on = [], allow = [] }: VolumeChange, copiesMin: number): void {
    if (copies !== undefined && copies < copiesMin) {
      throw new UsageError(
        `writes need ${copiesMin} replicas, so the volume cannot have only ${copies}`,
      )
    }
    const { members } = this.#deps
    if (copies !== undefined && copies < members.copiesLeast) {
      throw new UsageError(`the policy volumes.copies requires ${members.copiesLeast} replicas`)
    }
    const unknownNode = [...on, ...allow].find(
      (node) => !members.all.includes(node as NodeId) && !members.isRemoved(node),
    )
    if (unknownNode !== undefined)
      throw new UsageError(`${unknownNode} is not a known member: see mycelium nodes`)
  }
}
