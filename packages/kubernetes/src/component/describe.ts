/** The status of the cluster and of this machine, as `kubernetes.status` returns it. */
import { within } from '@mycelium/interface/system'
import { addressOf, admissionsAt, type Roster } from '../core/roster.ts'
import type { Status } from './commands.ts'
import type { MachineManager } from './machine-manager.ts'
import { supervisorPaths } from './supervisor-wire.ts'

/** The timeout for reading the roster. A partitioned machine then shows the last known one. */
const ROSTER_MS_MAX = 1_000

export async function describeCluster(local: MachineManager, signal: AbortSignal): Promise<Status> {
  const { fabric, folder } = local.context
  const roster: Roster | undefined = await within(ROSTER_MS_MAX, signal, (signal) =>
    local.roster.read({ signal }),
  ).catch(() => local.roster.known)
  const reached = new Set<string>([fabric.nodeId, ...fabric.peers.map(({ peer }) => peer)])
  const machines = (roster?.machines ?? []).map((machine) => {
    const { name, node, role } = machine
    const [isSelf, isReached] = [node === fabric.nodeId, reached.has(node)]
    return { name, node, role, address: addressOf(machine), isSelf, isReached }
  })
  const { state = 'disabled', troubles = [], programs = [] } = local.machine ?? {}
  const { logs } = supervisorPaths(folder)
  const [distribution, admissions] = [roster?.distribution, admissionsAt(roster, Date.now())]
  return { state, troubles, distribution, machines, admissions, programs, logs }
}
