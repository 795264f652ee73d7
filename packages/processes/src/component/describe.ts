/** Describes processes for `process list`, the verdict, `status`, `capacity` and drains. */
import type {
  Departure,
  Duty,
  Finding,
  ServiceReport,
  ServiceState,
  Shortfall,
} from '@mycelium/component'
import { formatTarget } from '@mycelium/endpoints/component'
import type { NodeId } from '@mycelium/interface'
import { toDo } from '@mycelium/interface/errors'
import { DISTRUST_MS, QUORUM, REPLICA_COUNT } from '../constants.ts'
import type { ProcessDefinition } from '../core/definition.ts'
import type { ProcessReport } from '../core/process-report.ts'
import type { ProcessView } from './commands.ts'
import { FINDINGS } from './findings.ts'
import type { Miscomputation } from './store.ts'

export function viewOf(report: ProcessReport, all: readonly ProcessDefinition[]): ProcessView {
  const { definition, state, statuses, exit, outvoted } = report
  const { name, address, pipe, memoryBytesMax, computeMsMax } = definition
  const pipeTo = pipe && all.find(({ id }) => id === pipe.to)?.name
  const most = (field: 'memoryBytes' | 'connectionCount'): number =>
    Math.max(0, ...[...statuses.values()].map((status) => status[field]))
  return {
    name,
    state,
    message: summaryOf(report),
    exit,
    listen: address && { address: formatTarget(address), node: address.node },
    pipeTo,
    isPipeBroken: pipe !== undefined && pipeTo === undefined,
    memoryBytes: most('memoryBytes'),
    memoryBytesMax,
    cpuSeconds: computeMsMax / 1_000,
    connections: most('connectionCount'),
    replicas: definition.replicas.map(({ node, role }) => {
      const status = statuses.get(node)
      const voting = status?.isLeader ? 'leader' : 'follower'
      return {
        node,
        role: role === 'voter' ? voting : role,
        state: status?.state ?? 'unreachable',
        position: status?.position,
        snapshotPosition: status?.snapshotPosition,
      }
    }),
    outvoted: outvoted.map(({ node, atMs, subject }) => ({ node, atMs, subject })),
  }
}

function summaryOf(report: ProcessReport): string {
  const { exit, state, problems, definition } = report
  if (exit) return exit.trap ? `it has trapped: ${exit.trap}` : `it has exited with ${exit.code}`
  if (state === 'running') return 'any one of its nodes may fail or miscompute'
  if (definition.replicas.length === 0) return 'it has no nodes yet'
  const summary = problems.join('; ') || 'a replica is being replaced'
  return state === 'down' ? toDo(summary, remedyFor(report)) : summary
}

function remedyFor({ definition: { name }, statuses }: ProcessReport): string | undefined {
  const causes = new Set([...statuses.values()].map(({ cause }) => cause))
  if (causes.has('cpu-time')) {
    return `raise the limit with mycelium process change ${name} --cpu-seconds SECONDS`
  }
  if (!causes.has('no-module')) return undefined
  return `if its start was interrupted, run mycelium process kill ${name}, and start again`
}

export function surveyOf(report: ProcessReport): ServiceReport {
  const exited: ServiceState = report.exit?.code === 0 ? 'stopped' : 'down'
  const state = report.state === 'degraded' ? 'unprotected' : report.state
  return {
    kind: 'process',
    name: report.definition.name,
    state: state === 'exited' ? exited : state,
    message: summaryOf(report),
    ...(report.state === 'down' && { remedy: remedyFor(report) }),
    details: 'mycelium process list',
  }
}

export function warningOf({ node, process, atMs }: Miscomputation): Finding {
  const until = new Date(atMs + DISTRUST_MS).toISOString().slice(0, 16).replace('T', ' ')
  return FINDINGS['process-outvoted']({ node, process, until })
}

/** A process that has not exited, and the nodes that have room for a further replica. */
export interface Placed extends ProcessReport {
  readonly spares: readonly NodeId[]
}

/** Returns what a process lacks after machines have failed, and its replicas were replaced. */
export function shortfallsOf(
  { definition, ready, spares }: Placed,
  gone: ReadonlySet<NodeId>,
): Shortfall[] {
  const left = (nodes: readonly NodeId[]): number => nodes.filter((node) => !gone.has(node)).length
  const subject = `the process ${definition.name}`
  if (left(ready) === ready.length) return []
  if (left(ready) < QUORUM) return [{ severity: 'stopped', message: `${subject} stops` }]
  if (left(ready) + left(spares) >= REPLICA_COUNT) return []
  return [{ severity: 'weakened', message: `${subject} has only two replicas` }]
}

/** A machine that will return keeps its replicas, so the process only has to go on without it. */
export function dutiesOf(
  { definition: { name, replicas, address }, ready, spares, statuses }: Placed,
  { node, state }: Departure,
): Duty[] {
  const duties: Duty[] = []
  const isForGood = state === 'for-good'
  const slot = replicas.find((one) => one.node === node)
  if (slot) {
    const working = [...statuses].flatMap(([one, status]) => (status.state === 'failed' ? [] : one))
    duties.push({
      // Until Raft has removed the old replica, the new one does not stand in for it.
      holders: slot.role === 'leaving' ? [node] : ready,
      needed: isForGood ? REPLICA_COUNT : QUORUM,
      candidates: [...working, ...spares],
      waitsFor: `a replica of the process ${name} to catch up`,
      loss: {
        name: 'process',
        message: `the process ${name} ${isForGood ? 'lacks a replica' : 'stops'}`,
      },
    })
  }
  if (address?.node === node) {
    duties.push({
      holders: [node],
      needed: 1,
      candidates: [],
      waitsFor: `the address of the process ${name}`,
      loss: {
        name: 'address',
        message: `the process ${name} is not reached at ${formatTarget(address)} of that machine`,
        fix:
          `run mycelium endpoint open ${name} --listen HOST:PORT on another node, ` +
          'and send the clients there',
        isBrief: !isForGood,
      },
    })
  }
  return duties
}
