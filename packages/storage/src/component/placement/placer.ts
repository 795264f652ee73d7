/** The part of volumes in `capacity` and `rebalance`. */
import { ConflictError, NotReadyError } from '@mycelium/component'
import type { Forecast, Move, MovePlan, Shortfall } from '@mycelium/component/core'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { copyOn, isInSync } from '../../core/record.ts'
import {
  forecastVolumes,
  isSteady,
  mayTake,
  planReplicaMoves,
  type ReplicaMove,
  type ReplicaShortfall,
} from '../../core/placement/what-if.ts'
import { StorageNotFoundError } from '../../errors.ts'
import { requireFullNode, signalOf } from '../preconditions.ts'
import type { VolumeDefinition } from '../definitions/definition.ts'
import type { VolumeDeps } from '../deps.ts'
import { guestNameOf } from '../definitions/guest-name.ts'
import { PATIENCE_MS } from '../leases/lease-holder-client.ts'
import { renderSize } from '../sizes.ts'
import { surveyVolumes, type VolumeSurvey } from './survey.ts'

/** How often the record is read during a move. */
const POLL_INTERVAL_MS = 500
const AGAIN = 'run mycelium rebalance again'

export async function forecast(deps: VolumeDeps, options: AbortOptions): Promise<Forecast> {
  const volumes = await surveyVolumes(deps, signalOf(deps, options))
  return { without: (gone) => forecastVolumes(volumes, gone, deps.members.trust).map(shortfallOf) }
}

export async function plan(deps: VolumeDeps, options: AbortOptions): Promise<MovePlan> {
  const volumes = await surveyVolumes(deps, signalOf(deps, options))
  const { moves, stuck } = planReplicaMoves(volumes, deps.members.trust)
  return {
    moves: moves.map((move) => {
      const { volume, from, to } = move
      const rest = volume.record.copies.flatMap(({ node }) => (node === from ? [] : node))
      const delay = deps.members.describeDelay([...rest, to])
      const message = describe(move) + (delay === undefined ? '' : ` Then ${delay}.`)
      return { kind: 'replica', name: volume.definition.name, from, to, message }
    }),
    obstacles: stuck.map(({ volume, node }) => {
      const why = isSteady(volume) ? 'no other machine can take it' : 'not all replicas are in sync'
      return `A replica of ${subjectOf(volume)} stays on ${node} against --require, because ${why}.`
    }),
  }
}

/** Moves a replica. The engine drops the former one only when all others are in sync. */
export async function execute(deps: VolumeDeps, move: Move, options: AbortOptions): Promise<void> {
  const { name, from, to } = move
  const signal = requireFullNode(deps, options)
  const volume = (await surveyVolumes(deps, signal)).find((one) => one.definition.name === name)
  if (volume === undefined) throw new StorageNotFoundError(name)
  const { definition, record, nodes } = volume
  if (!copyOn(record, from) || copyOn(record, to)) throw replicasChanged(name)
  if (!isSteady(volume))
    throw new NotReadyError(`not all replicas of volume ${name} are in sync`, {
      fix: `wait, and ${AGAIN}`,
    })
  if (!nodes.some((one) => one.node === to && mayTake(volume, one, deps.members.trust)))
    throw new NotReadyError(`${to} cannot take a replica of volume ${name}`, { fix: AGAIN })
  const wanted = record.copies.map(({ node }) => (node === from ? to : node)).sort()
  await moveTo(deps, definition, wanted, signal)
}

/**
 * Asks for a move until it is recorded, and then waits for its end. The volume's maintainer takes a
 * recorded move over, so asking again would only interrupt that.
 */
async function moveTo(
  { clock, holders }: VolumeDeps,
  volume: VolumeDefinition,
  nodes: readonly NodeId[],
  signal: AbortSignal,
): Promise<void> {
  let isRecorded = false
  for (const since = clock.now(); ; await pause(POLL_INTERVAL_MS, signal, clock)) {
    signal.throwIfAborted()
    let failure: unknown
    if (!isRecorded) {
      const job = { type: 'move', nodes } as const
      await holders.perform(volume, job, signal).catch((error: unknown) => void (failure = error))
    }
    const { copies = [] } = (await holders.leaseState(volume.id, signal)).record ?? {}
    const staying = copies.filter(({ isLeaving }) => !isLeaving).map(({ node }) => node)
    if (staying.sort().join() === nodes.join()) {
      if (copies.length === nodes.length && copies.every(isInSync)) return
      isRecorded = true
    } else if (isRecorded || failure === undefined) throw replicasChanged(volume.name)
    else if (clock.now() - since > PATIENCE_MS) throw failure as Error
  }
}

function replicasChanged(name: string): Error {
  return new ConflictError(`the replicas of volume ${name} have changed`, { remedy: AGAIN })
}

function subjectOf({ definition: { name, belongsTo } }: VolumeSurvey): string {
  // A project's disk belongs to a VM too, which its owner does not know by that word.
  const guest = guestNameOf({ belongsTo })
  return guest === undefined ? `the volume ${name}` : `the disk of ${guest}`
}

function shortfallOf({
  volume,
  replicas,
  missingBytes,
}: ReplicaShortfall<VolumeSurvey>): Shortfall {
  const subject = subjectOf(volume)
  if (replicas === 0)
    return {
      severity: 'stopped',
      message: `${subject} is unavailable: no other replica is in sync`,
    }
  const isStopped = replicas < volume.record.copiesMin
  const severity = isStopped ? 'stopped' : 'weakened'
  const waits = isStopped ? ', so its writes wait' : ''
  const has = `${subject} has ${replicas} of ${volume.wish.copies} replicas${waits}`
  if (missingBytes === undefined) {
    const why = volume.definition.rules?.require ? 'that meets its --require ' : ''
    return { severity, message: `${has}: no other machine ${why}can store one` }
  }
  return {
    severity,
    message: `${has}: ${renderSize(missingBytes)} of disk space are missing`,
    missing: { resource: 'disk', bytes: Math.ceil(missingBytes) },
  }
}

function describe({ volume, from, to, reason, losesZone }: ReplicaMove<VolumeSurvey>): string {
  const why = {
    require: `${from} does not meet its --require`,
    sites: `that is in ${volume.wish.sites === 'one' ? 'the site of the others' : 'another site'}`,
    domains: 'that is in another trust domain',
    zones: 'that is in another zone',
    preference: 'of its --prefer or --avoid',
  }[reason]
  const effect = losesZone ? ' Its replicas are then in fewer zones.' : ''
  return `A replica of ${subjectOf(volume)} moves from ${from} to ${to}, because ${why}.${effect}`
}
