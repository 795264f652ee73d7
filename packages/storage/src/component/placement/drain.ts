/** The part of volumes in drains and shutdowns. Their reconcilers move the replicas. */
import { type Departure, type Duty, joinProgress, type ShutdownProgress } from '@mycelium/component'
import { COPIES_MAX } from '../../constants.ts'
import { chooseFit, MEASURED_MAX } from '../../core/placement/placement.ts'
import type { VolumeView } from '../commands.ts'
import type { Members } from '../peers/members.ts'

type Copy = VolumeView['copies'][number]

const nodesOf = (copies: readonly Copy[]): string[] => copies.map(({ node }) => node)
const isUsable = ({ isReached, isLeaving }: Copy): boolean => isReached && !isLeaving
const isInSync = (copy: Copy): boolean =>
  copy.isReached && copy.state === 'in-sync' && !copy.isMissing && !copy.isUnchecked
/** A full or failed disk does not catch up without help. */
const canCatchUp = ({ state }: Copy): boolean => state !== 'full' && state !== 'failed'

/** Lists what the volumes need of the machine. */
export async function volumeDuties(
  members: Pick<Members, 'serving' | 'describe' | 'measure' | 'trust'>,
  volumes: readonly VolumeView[],
  { node, state, isSudden }: Departure,
  signal: AbortSignal,
): Promise<Duty[]> {
  const stored = volumes.filter(({ copies }) => nodesOf(copies).includes(node))
  // The owner of a volume says what its own users need.
  const isFree = ({ belongsTo }: VolumeView): boolean => belongsTo === undefined
  const mounts = volumes.filter((one) => isFree(one) && one.usedOn === node).map(mountDuty)
  // After a sudden departure, replicas catch up only from another one that is in sync.
  const lacksSource = ({ holders }: Duty): boolean =>
    isSudden === true && holders.every((one) => one === node)
  const services = stored
    .filter(isFree)
    .map(serviceDuty)
    .map((duty) => (lacksSource(duty) ? { ...duty, candidates: [] } : duty))
  if (state !== 'for-good') return [...mounts, ...services]
  const open = members.describe(members.serving).filter(({ takesCopies }) => takesCopies)
  const measured =
    stored.length > 0 ? await members.measure(open.slice(0, MEASURED_MAX), signal) : []
  const spare = measured.filter((one) => one.takesCopies && one.node !== node)
  const moves = stored.flatMap((volume) => {
    const wish = { sizeBytes: volume.sizeBytes, dataClass: volume.dataClass, copies: COPIES_MAX }
    return forGoodDuties(volume, chooseFit(wish, spare, members.trust))
  })
  return [...mounts, ...moves]
}

/** Lists the volumes whose replica on the machine has yet to catch up. */
export function replicaWaits(volumes: readonly VolumeView[], { node }: Departure): string[] {
  return volumes
    .filter(({ copies }) =>
      copies.some((one) => one.node === node && !one.isLeaving && !isInSync(one)),
    )
    .map(({ name }) => `volume ${name} to be in sync on ${node}`)
}

/** Says which replicas are not in sync at the end of a shutdown, on the nodes that take part. */
export function replicasAtShutdown(
  volumes: readonly VolumeView[],
  nodes: readonly string[],
): ShutdownProgress {
  return joinProgress(
    volumes.flatMap(({ name, copies }) => {
      const own = copies.filter(({ node }) => nodes.includes(node))
      const hasSource = own.some(({ state }) => state === 'in-sync')
      return own
        .filter(({ state, isLeaving }) => state !== 'in-sync' && !isLeaving)
        .map((one) =>
          hasSource && canCatchUp(one)
            ? { waits: [`volume ${name} to be in sync on ${one.node}`] }
            : { problems: [`volume ${name} is not in sync on ${one.node}`] },
        )
    }),
  )
}

function mountDuty({ name, usedOn = '' }: VolumeView): Duty {
  const fix = `mycelium volume unmount ${name} there`
  return {
    id: `mount/${name}`,
    holders: [usedOn],
    needed: 1,
    candidates: [],
    waitsFor: `volume ${name} to be unmounted`,
    loss: { name: 'mount', message: `the programs that use volume ${name} there lose it`, fix },
  }
}

function replicasOf({ name, copies }: VolumeView): Omit<Duty, 'needed' | 'loss'> {
  return {
    holders: nodesOf(copies.filter(isUsable).filter(isInSync)),
    candidates: nodesOf(copies.filter(isUsable).filter(canCatchUp)),
    waitsFor: `volume ${name} to be in sync on other machines`,
  }
}

function serviceDuty(volume: VolumeView): Duty {
  const { name, copiesMin, copiesWanted, copies } = volume
  const fix =
    copiesWanted > copiesMin
      ? `see mycelium volume show ${name}`
      : `mycelium volume change ${name} --copies ${Math.max(copies.length, copiesMin) + 1}`
  const loss = { name: 'volume', message: `volume ${name} cannot be used`, fix }
  return { ...replicasOf(volume), needed: copiesMin, loss }
}

function forGoodDuties(volume: VolumeView, spare: readonly string[]): Duty[] {
  const { name, copies, copiesWanted } = volume
  const now = replicasOf(volume)
  // Until a replica has left, the scrub may still have to repair the others from it.
  const isVerifying = copies.some(({ isLeaving }) => isLeaving) && copies.every(isInSync)
  const holders = isVerifying ? [] : now.holders
  const duty = { ...now, holders, candidates: [...now.candidates, ...spare] }
  const needed = Math.min(copiesWanted, copies.length)
  const fewer = { name: 'replica', message: `volume ${name} has fewer than ${needed} replicas` }
  return [
    { ...duty, needed: 1, loss: { name: 'data', message: `the data of volume ${name} is lost` } },
    ...(needed > 1 ? [{ ...duty, needed, loss: fewer }] : []),
  ]
}
