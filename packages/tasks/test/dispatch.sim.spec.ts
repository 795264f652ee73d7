/** Runs the dispatcher simulation, and checks that it covers the rare events. */
import { runSeeds } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import * as dispatch from '../sim/dispatch.sim.ts'

it('100 seeds: every task settles once, and no worker exceeds its slots', async () => {
  const { coverage } = await runSeeds(dispatch, { packageName: 'tasks', seeds: 100 })
  // The seeds must cover all of these events.
  for (const event of [
    'answered twice',
    'cancelled',
    'death seen',
    'death unseen',
    'drop: it stopped responding',
    'drop: it did not confirm a withdrawal',
    'frozen',
    'killed by a task',
    'reissued: ERR_TASKS_QUEUE_FULL',
    'reissued: lost',
    'reissued: no answer',
    'settled: answered',
    'settled: failed',
    'settled: queue-full',
    'settled: unplaced',
    'the same worker again',
  ]) {
    expect(coverage[event] ?? 0, event).toBeGreaterThan(10)
  }
})
