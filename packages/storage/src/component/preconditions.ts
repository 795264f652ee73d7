/** The steps with which requests about a volume begin. */
import { NEEDS_FULL_NODE, NotReadyError } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { prefixed } from '@mycelium/interface/errors'
import type { VolumeRecord } from '../core/record.ts'
import type { OpenOptions } from '../volume-engine.ts'
import type { VolumeDefinition } from './definitions/definition.ts'
import { describeMove, describeVolume } from './describe.ts'
import type { VolumeDeps } from './deps.ts'
import type { InUse } from './leases/open-volumes.ts'
import type { AttachOptions } from './volumes.ts'

/** Returns a signal that also aborts when the component stops. */
export function signalOf({ stopped }: VolumeDeps, { signal }: AbortOptions = {}): AbortSignal {
  return AbortSignal.any([stopped, ...(signal ? [signal] : [])])
}

/** Throws unless this is a full node, and then returns the result of {@link signalOf}. */
export function requireFullNode(deps: VolumeDeps, options: AbortOptions | undefined): AbortSignal {
  if (deps.members.authorities.includes(deps.self)) return signalOf(deps, options)
  throw new NotReadyError('only full nodes change volumes', { fix: NEEDS_FULL_NODE })
}

/** Reads a volume's definition and record. With `needsCopy`, an in-sync replica must respond. */
export async function findVolume(
  { definitions, holders, openVolumes, replicas, ceph }: VolumeDeps,
  name: string,
  signal: AbortSignal,
  { needsCopy } = { needsCopy: true },
): Promise<{ volume: VolumeDefinition; record: VolumeRecord }> {
  const volume = await definitions.find(name, { signal })
  const leaseState = await holders.leaseState(volume.id, signal)
  if (leaseState.record && needsCopy)
    await replicas.findOne({ id: volume.id, record: leaseState.record }, signal)
  if (leaseState.record?.clients && needsCopy) await ceph.check(volume.id, signal)
  const { state, message } = describeVolume(
    volume,
    { ...leaseState, ...openVolumes.useOf(volume.id) },
    { replicas, ceph },
  )
  if (leaseState.record && !(needsCopy && state === 'unavailable'))
    return { volume, record: leaseState.record }
  throw new NotReadyError(`volume ${name} is ${state}: ${message}`)
}

interface HoldOptions extends OpenOptions, Pick<AttachOptions, 'ttlMs'> {
  readonly signal: AbortSignal
}

/** Opens a volume as its user, but without a socket that an earlier user could reconnect to. */
export function holdVolume(
  { engine, holders, openVolumes }: VolumeDeps,
  definition: VolumeDefinition,
  { ttlMs, ...options }: HoldOptions,
): Promise<InUse> {
  return openVolumes.use(
    definition,
    {
      acquire: (signal) => holders.acquire(definition, { ...(ttlMs && { ttlMs }) }, signal),
      open: async (writer, signal) => {
        const volume = await engine.open(definition.id, { writer }, { ...options, signal })
        return { volume, [Symbol.asyncDispose]: () => volume[Symbol.asyncDispose]() }
      },
    },
    options.signal,
  )
}

/** @throws {NotReadyError} the volume does not have its first content yet */
export function refuseUnfilled({ name, isFilling }: VolumeDefinition): void {
  if (isFilling !== true) return
  throw new NotReadyError(`volume ${name} is incomplete: its content is still being written`, {
    fix: `wait, or if that was cut off, repeat it or run mycelium volume delete ${name}`,
  })
}

/** @throws {NotReadyError} the volume is being moved to another engine */
export function refuseMoving(volume: VolumeDefinition): void {
  if (volume.move)
    throw new NotReadyError(
      prefixed(`volume ${volume.name} is busy: `, describeMove(volume, volume.move)),
    )
}
