/**
 * The last phase of some seeds: a second group of the same generation appears. The clients are
 * stopped first, because nothing keeps two groups from granting the same epochs.
 */
import assert from 'node:assert/strict'
import type { NodeId } from '@mycelium/interface'
import type { Cluster, ReplicaMachine } from './cluster.ts'

const STEP_MS = 500
/** Each machine asks one random peer about every second, so this is many chances to meet. */
const STEPS_MAX = 120
/** The time for which a wrong decision could still be made after the right one. */
const AFTERWARDS_MS = 4_000

type Run = (ms: number) => void

export function checkRivals(cluster: Cluster, run: Run): void {
  const { clients, replicas, world } = cluster
  for (const { process } of clients) if (process.isRunning) process.crash()
  const random = world.random.fork('rivals')
  const founder = replicas[random.below(replicas.length)] as ReplicaMachine
  if (replicas.length > 3 && random.below(2) === 0) return checkConflict(cluster, founder, run)
  if (!cluster.mayLose(founder)) return
  cluster.foundRival([founder])
  run(random.below(2 * STEP_MS))
  if (random.below(2) === 0) {
    cluster.crash(founder, true)
    founder.process.restart()
  }
  const isHome = ({ host }: ReplicaMachine): boolean => host?.replica?.group === cluster.group
  until(cluster, run, 'the lone founder does not yield', () => {
    const left = replicas.find((one) => one !== founder && !isHome(one))
    assert.ok(left === undefined, `${left?.name} has left its data\n${cluster.describe()}`)
    return isHome(founder)
  })
}

/** The group shrinks to one voter, and all other machines form a new one. Neither may yield. */
function checkConflict(cluster: Cluster, keeper: ReplicaMachine, run: Run): void {
  const others = cluster.replicas.filter((one) => one !== keeper)
  until(cluster, run, 'the group does not shrink', () => {
    for (const { name } of others) {
      const change = { type: 'remove', node: name as NodeId } as const
      cluster.leader?.serve('operator', [{ request: { type: 'change-members', change } }], () => {})
    }
    const { voters = [], votersOutgoing = [] } = keeper.host?.replica?.membership ?? {}
    return [...voters, ...votersOutgoing].join() === cluster.raftIdOf(keeper)
  })
  const rival = cluster.foundRival(others)
  const isStaying = (): boolean =>
    keeper.host?.replica?.group === cluster.group &&
    others.every(({ host }) => host?.replica?.group === rival)
  const assertStaying = (): void => assert.ok(isStaying(), `a group yields\n${cluster.describe()}`)
  until(cluster, run, 'the conflict is not reported', () => {
    assertStaying()
    const isReported = others.some(({ host }) => host?.rivals.has(cluster.group))
    return isReported && keeper.host?.rivals.has(rival) === true
  })
  run(AFTERWARDS_MS)
  assertStaying()
  cluster.world.coverage.hit('rivals in conflict')
}

function until(cluster: Cluster, run: Run, failure: string, isDone: () => boolean): void {
  for (let steps = 0; !isDone(); steps++) {
    assert.ok(steps < STEPS_MAX, `${failure}\n${cluster.describe()}`)
    run(STEP_MS)
  }
}
