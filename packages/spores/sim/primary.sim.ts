/**
 * Simulates the shared state under faults, with 3 to 5 replicas and 2 to 4 clients. Clocks drift,
 * processes pause and crash, disks are lost, and the network drops, partitions and delays. In some
 * seeds the quorum is lost permanently and the state is restored.
 *
 * The invariants: at most one holder of a fencing lease acts, under increasing epochs; applied
 * entries never change; equal logs give equal states; no operation is executed twice; watches see
 * every change once; and no TTL expires early. After the faults there must be one leader, and every
 * request must succeed. Some seeds end with a second group of the same generation.
 */
import assert from 'node:assert/strict'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { LEASE_TTL_MS_MAX } from '@mycelium/lease/core'
import { Cluster } from './cluster.ts'
import { TIMED_PREFIX } from './counter-judge.ts'
import { Faults } from './faults.ts'
import { chooseOptions, type SimOptions } from './options.ts'
import { checkRivals } from './rivals.ts'

export const name = 'primary'

const FAULTS_MS = 6_000
const STEPS_MAX = 300_000
/** The time allowed for elections, catching up, membership changes and waiting leases. */
const HEALING_MS = 3_000
/** The time in which every client must be served. */
const SERVING_MS = 2_500
/** Lease holders may all keep their leases for this many times {@link SERVING_MS}. */
const SERVING_LOOKS = 5
/** The delay before a failed backup is retried. */
const BACKUP_AGAIN_MS = 100
/** The time in which TTL leases must expire. */
const ENDING_MS = 3_500
/** The interval of checks that the watches have caught up. Most already have. */
const WATCH_LOOK_MS = 50
const WATCH_LOOKS = 50

export function simulate(seed: number): SimulationResult {
  return simulateGroup(seed, { hasExtensions: false })
}

export function simulateGroup(
  seed: number,
  variant: Pick<SimOptions, 'hasExtensions'>,
): SimulationResult {
  const world = createWorld({ seed })
  const options = { ...chooseOptions(world), ...variant }
  const cluster = new Cluster(world, options)
  const faults = new Faults(cluster)
  const run = (ms: number): void => world.clock.advanceSync(ms, { stepsMax: STEPS_MAX })
  if (options.features.has('lost majority')) loseMajority(cluster, faults)
  run(FAULTS_MS)
  faults.stop()
  run(HEALING_MS / 2)
  // A removed node gets no more updates, and would wait forever.
  faults.unpin()
  run(HEALING_MS / 2)
  if (world.coverage.counts['restored'] !== undefined) waitForLeases(cluster, run)
  checkServed(cluster, run)
  cluster.isTtlOver = true
  cluster.isQuiet = true
  run(ENDING_MS)
  checkWatched(cluster, run)
  checkAgreement(cluster)
  cluster.history.check()
  for (const { host } of cluster.clients) host?.close()
  if (options.features.has('second founding')) checkRivals(cluster, run)
  count(cluster)
  return world.result()
}

/** Takes a backup first, which is out of date at the loss, and more so at the second loss. */
function loseMajority(cluster: Cluster, faults: Faults): void {
  const { clock, random } = cluster.world
  let backup: Uint8Array | undefined
  const take = (): void => {
    if (backup !== undefined) return
    cluster.leader?.capture((state) => {
      backup ??= state
      cluster.isBackedUp = true
    })
    clock.schedule(clock.now() + BACKUP_AGAIN_MS, take)
  }
  clock.schedule(clock.now() + random.below(1_100), take)
  clock.schedule(clock.now() + 1_200 + random.below(1_500), () => faults.loseMajority(backup))
  if (random.below(2) === 0) return
  clock.schedule(clock.now() + 5_000, () => faults.loseMajority(backup))
}

/** After a restore, no lease is granted until all possible earlier ones have expired. */
function waitForLeases(cluster: Cluster, run: (ms: number) => void): void {
  cluster.isQuiet = true
  run(LEASE_TTL_MS_MAX)
  cluster.isQuiet = false
}

function checkServed(cluster: Cluster, run: (ms: number) => void): void {
  const { history, judge, clients } = cluster
  const [answered, grants] = [history.answered, judge.leases.grants]
  run(SERVING_MS)
  const enough = answered + clients.length
  assert.ok(history.answered > enough, `clients wait\n${cluster.describe()}`)
  for (let staleReads = 1; judge.leases.grants === grants; staleReads++) {
    assert.ok(staleReads < SERVING_LOOKS, `nobody is granted a lease\n${cluster.describe()}`)
    run(SERVING_MS)
  }
}

function checkAgreement(cluster: Cluster): void {
  const { leaders, judge, replicas } = cluster
  assert.equal(leaders.length, 1, `${leaders.length} leaders\n${cluster.describe()}`)
  const [leader] = leaders
  assert.ok(leader !== undefined && leader.isInCharge, `nobody in charge\n${cluster.describe()}`)
  assert.equal([...leader.state.leases()].length, 0, 'a time-to-live lease did not end')
  const timed = leader.state.range({ prefix: TIMED_PREFIX }, { limit: 1 }).items
  assert.equal(timed[0]?.key, undefined, 'a key with a TTL did not expire')
  assert.equal(leader.state.quotaBytes, leader.quotaBytes, "the quota is not the leader's")
  for (const { host } of replicas) {
    const { replica } = host ?? {}
    assert.equal(replica?.group, cluster.group, `somebody is elsewhere\n${cluster.describe()}`)
    if (replica === undefined || !isMember(replica.raftId, leader.membership)) continue
    const isNear: boolean = replica.appliedIndex + 200 > leader.appliedIndex
    assert.ok(isNear, `${replica.raftId} is far behind\n${cluster.describe()}`)
    judge.state(cluster.group, replica.raftId, replica.appliedIndex, replica.state)
  }
}

/**
 * Checks that each watcher at some point reaches the revision that was newest at the start. It may
 * be rereading at any given time.
 */
function checkWatched(cluster: Cluster, run: (ms: number) => void): void {
  const { newest } = cluster.judge.group(cluster.group).history
  let behind = cluster.clients
  for (let staleReads = 0; behind.length > 0; staleReads++) {
    const words = behind.map(({ name: one, host }) => `${one} at ${host?.watcher.progress}`)
    assert.ok(staleReads < WATCH_LOOKS, `${words.join()} of ${newest}\n${cluster.describe()}`)
    run(WATCH_LOOK_MS)
    behind = behind.filter(({ host }) => (host?.watcher.progress ?? -1n) < newest)
  }
}

function isMember(
  raftId: string,
  {
    voters,
    learners,
  }: { readonly voters: readonly string[]; readonly learners: readonly string[] },
): boolean {
  return voters.includes(raftId) || learners.includes(raftId)
}

function count({ world, history, judge }: Cluster): void {
  const { coverage }: World = world
  coverage.hit('operations answered', history.answered)
  coverage.hit('leases granted', judge.leases.grants)
  coverage.hit('leader terms', judge.leaderTerms)
}
