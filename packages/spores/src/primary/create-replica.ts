import { VOTERS_MAX } from '../constants.ts'
import { isMarkedSolo, markSolo } from '../group/group.ts'
import type { PrimaryDeps, PrimaryInit } from './primary-init.ts'
import { Replica } from '../replica/replica.ts'
import type { ReplicaDeps, ReplicaInit } from '../replica/replica-init.ts'
import type { Marks } from '../witness/marks.ts'

type Deps = PrimaryDeps &
  Pick<ReplicaDeps, 'log' | 'loop' | 'probe' | 'probeExtensions'> & {
    readonly marks: Marks | undefined
  }
type Init = PrimaryInit &
  Pick<ReplicaInit, 'group' | 'state' | 'extensions'> & { readonly logFolder: string }

/** Creates the replica of an open log from the arguments of `createPrimary` and their defaults. */
export async function createReplica(deps: Deps, init: Init): Promise<Replica> {
  const { transports, third, marks, ...rest } = deps
  const { raft, leases, primary: transport } = transports
  const { logFolder, votersMax, replaceAfterMs, tickMs, electionTicks } = init
  const isSolo = await isMarkedSolo(logFolder)
  const endSolo = isSolo ? () => markSolo(logFolder, false) : undefined
  return new Replica(
    {
      ...rest,
      raft,
      leases,
      endSolo,
      ...(third && marks && { third: { ...third, marks, transport } }),
    },
    {
      ...init,
      votersMax: votersMax ?? VOTERS_MAX,
      replaceAfterMs: replaceAfterMs ?? 60_000,
      tickMs: tickMs ?? 100,
      electionTicks: electionTicks ?? 10,
    },
  )
}
