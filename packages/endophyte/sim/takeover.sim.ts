/**
 * Simulates takeovers of one VM on two or three hosts, with the real cores of the standby, the
 * active host and the leases. Only their I/O and the daemons are modelled. `takeover/judge.ts` has
 * the invariants.
 *
 * Once the faults end, a guest that is not lost must serve again, with all other hosts in sync. A
 * VM that was stopped must end on all hosts.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import { createWorld, type SimulationResult } from '@mycelium/simulator'
import { holdsAll } from '../src/core/disk-state.ts'
import { holdersIn } from '../src/core/vm-record.ts'
import { Authority } from './takeover/authority.ts'
import { Faults } from './takeover/faults.ts'
import { Grantor } from './takeover/grantor.ts'
import { contains, Judge } from './takeover/judge.ts'
import { Machine } from './takeover/machine.ts'
import { Network } from './takeover/network.ts'
import { note, pick } from './takeover/events.ts'
import type { Scenario } from './takeover/scenario.ts'
import { chooseSetup, type DaemonBug } from './takeover/setup.ts'

export const name = 'takeover'

const START_MS = 400
const FAULTS_MS = [1_000, 2_000, 4_000]
/** The calm phase is checked at this interval, and must succeed within its limit. */
const ROUND_MS = 200
const CALM_MS_MAX = 8_000
const LIMIT = { stepsMax: 100_000 }
/** The number of events that a failure prints. */
const TRACE_EVENTS = 60

/** @param daemonBug - a known bug that the simulation must find */
export function simulate(seed: number, daemonBug?: DaemonBug): SimulationResult {
  const world = createWorld({ seed, keepTrace: TRACE_EVENTS })
  const setup = chooseSetup(world)
  const parts = { world, setup, daemonBug }
  const judge = new Judge(setup.isBestEffort)
  const grantor = new Grantor({ ...parts, judge })
  try {
    run({ ...parts, judge, grantor, network: new Network(world) })
  } catch (cause) {
    const lines = [(cause as Error).message, JSON.stringify(setup), ...world.trace.events]
    throw new Error(lines.join('\n'), { cause })
  }
  return world.result()
}

function run(scenario: Scenario): void {
  const { world, setup } = scenario
  const byId = new Map<NodeId, Machine>()
  for (const id of setup.hosts) byId.set(id, new Machine(scenario, id, byId))
  const machines = [...byId.values()]
  const authority = new Authority(scenario, byId)
  const faults = new Faults(scenario, machines, authority)
  world.clock.advanceSync(START_MS, LIMIT)
  faults.start()
  world.clock.advanceSync(pick(world.random, FAULTS_MS), LIMIT)
  faults.calm()
  for (let ms = 0; ms < CALM_MS_MAX; ms += ROUND_MS) {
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

function isProtected({ grantor, setup }: Scenario): boolean {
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
