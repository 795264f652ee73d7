import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { expect, it } from 'vitest'

const PROGRAM = new URL('programs/run-seeds.ts', import.meta.url)
/** These seeds cover all rare events. `npm run sim -- raft` runs more. */
const SEEDS = 62
const FIRST_SEED = 18

/** The rare events that the seeds must cover between them. */
const RARE = [
  'clock leapt',
  'disk bit turned',
  'disk suffix lost',
  'disk write torn',
  'ended because the disk is full',
  'entries replaced',
  'entry of an older term committed',
  'healed: a majority only',
  'jumped to a snapshot',
  'leader elected',
  'membership: joint, left by itself',
  'membership: joint, left when told',
  'membership: simple',
  'bridges restarted',
  'leader answered late',
  'leader deaf after handing over',
  'leader lost by all',
  'leader lost by some',
  'message clogged',
  'message cut off',
  'message duplicated',
  'message lost',
  'message overtook another',
  'network: bridged',
  'network: leader cut off',
  'network: one cut off',
  'network: one way cut',
  'network: parted',
  'operations given up',
  'options: asynchronous storage',
  'options: lease reads',
  'options: safe reads',
  'options: synchronous storage',
  'process crashed',
  'process paused',
  'proposal dropped: log-full',
  'proposal dropped: no-leader',
  'proposal dropped: not-a-member',
  'proposal dropped: not-leader',
  'proposal dropped: transferring',
  'proposal unknown',
  'read answered',
  'ready under way: 3 or more',
  'refused to start with a damaged log',
  'refused: ERR_RAFT_MEMBERSHIP_CHANGE',
  'snapshot restored',
  'snapshot taken',
  'told to campaign at once',
  'torn end of a log cut off',
]

it(`the invariants hold and clients see one copy, over ${SEEDS} seeds of faults`, async () => {
  const coverage = await runApart()
  const times = (event: string): number => coverage.get(event) ?? 0
  for (const event of RARE) expect(times(event), event).toBeGreaterThan(0)
  expect(times('operations answered')).toBeGreaterThan(SEEDS * 200)
  expect(times('leader terms')).toBeGreaterThan(SEEDS * 3)
})

/** Runs all seeds in one thread per CPU, and returns how often each event occurred. */
async function runApart(): Promise<ReadonlyMap<string, number>> {
  const threads = availableParallelism()
  const sum = new Map<string, number>()
  const ends = Array.from({ length: threads + 1 }, (_, at) => Math.floor((SEEDS * at) / threads))
  await Promise.all(
    ends.slice(1).map(async (end, at) => {
      const before = ends[at] ?? 0
      const workerData = { firstSeed: before + FIRST_SEED, seeds: end - before }
      const execArgv = ['--conditions=@mycelium/source']
      const [coverage] = (await once(new Worker(PROGRAM, { workerData, execArgv }), 'message')) as [
        Readonly<Record<string, number>>,
      ]
      for (const [event, times] of Object.entries(coverage)) {
        sum.set(event, (sum.get(event) ?? 0) + times)
      }
    }),
  )
  return sum
}
