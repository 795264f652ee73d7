/** Sets up the machines of one seed, and checks that they recover once its faults have ended. */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { holdsAll } from '../../src/core/disk/disk-state.ts'
import { holdersIn } from '../../src/core/vm-record.ts'
import { Authority } from './authority.ts'
import { note } from './events.ts'
import { Grantor } from './grantor.ts'
import { contains, Judge } from './judge.ts'
import { Machine } from './machine.ts'
import { Network } from './network.ts'
import type { Scenario } from './scenario.ts'
import type { DaemonBug, Setup } from './setup.ts'

/** The interval at which the recovery is checked. */
const ROUND_MS = 200
const LIMIT = { stepsMax: 100_000 }
/** The number of events that a failure prints. */
const TRACE_EVENTS = 60

export interface Run {
  readonly scenario: Scenario
  readonly machines: readonly Machine[]
  readonly authority: Authority
}

export interface RunInit {
  readonly seed: number
  readonly daemonBug?: DaemonBug | undefined
  setupOf(world: World): Setup
}

export function runScenario(
  { seed, daemonBug, setupOf }: RunInit,
  run: (run: Run) => void,
): SimulationResult {
  const world = createWorld({ seed, keepTrace: TRACE_EVENTS })
  const setup = setupOf(world)
  const judge = new Judge(setup.isBestEffort)
  const parts = { world, setup, daemonBug, judge }
  const scenario = { ...parts, grantor: new Grantor(parts), network: new Network(world) }
  try {
    const byId = new Map<NodeId, Machine>()
    for (const id of setup.hosts) byId.set(id, new Machine(scenario, id, byId))
    run({ scenario, machines: [...byId.values()], authority: new Authority(scenario, byId) })
  } catch (cause) {
    const lines = [(cause as Error).message, JSON.stringify(setup), ...world.trace.events]
    throw new Error(lines.join('\n'), { cause })
  }
  return world.result()
}

/** Runs until the guest serves and is protected, is stopped on all hosts, or is lost. */
export function awaitRecovery({ scenario, machines, authority }: Run, msMax: number): void {
  const { world, setup } = scenario
  for (let ms = 0; ms < msMax; ms += ROUND_MS) {
    const { seen } = scenario.judge
    world.clock.advanceSync(ROUND_MS, LIMIT)
    if (authority.definition.isStopped) {
      const hasEnded = machines.every(({ process }) => process === undefined)
      // Released hosts do not answer, so the operator may have to force the stop.
      const isDone = authority.isDone || setup.releasedHosts.length > 0
      if (!hasEnded || !isDone) continue
      checkDisks(scenario, machines)
      return note(scenario, 'calm', 'outcome: stopped')
    }
    if (scenario.judge.seen !== seen && isProtected(scenario)) {
      return note(scenario, 'calm', 'outcome: serves and is protected')
    }
    if (isLost(scenario, machines)) return note(scenario, 'calm', 'outcome: lost')
  }
  assert.fail('CALM: the VM does not recover')
}

export function isProtected({ grantor, setup }: Scenario): boolean {
  const { holder, record } = grantor.lastGrant
  const inSync = record ? holdersIn(record) : []
  return setup.hosts.every((id) => inSync.includes(id) !== (id === holder))
}

/** Checks the disks from which a stopped VM may be started again. */
function checkDisks({ grantor, judge, setup }: Scenario, machines: readonly Machine[]): void {
  const { epoch, record } = grantor.lastGrant
  if (record === undefined || setup.isBestEffort) return
  for (const { id, disk } of machines) {
    if (disk === undefined || !holdsAll(disk.state, { epoch, record }, id)) continue
    assert.ok(contains(disk.flushed, judge.seen), `KEPT: the disk of ${id} lacks what was seen`)
  }
}

/** Returns true if no host has a memory or a disk with which it may go on. */
function isLost({ grantor }: Scenario, machines: readonly Machine[]): boolean {
  const { epoch, record } = grantor.lastGrant
  if (record === undefined) return false
  return machines.every(({ id, process, disk }) => {
    if (process?.lease !== undefined) return false
    if (process?.standby?.checkpoint !== undefined && record.inSync.includes(id)) return false
    return disk === undefined || !holdsAll(disk.state, { epoch, record }, id)
  })
}
