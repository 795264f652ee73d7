import type { FullStatus } from '@mycelium/drills/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { must, mycelium, Place } from './commands-kit.ts'

/** The timeout for one wait. Waits take seconds, and several times longer on a busy machine. */
const PATIENCE = { timeout: 60_000, interval: 100 }
const TEST_MS_MAX = 180_000

it(
  'two nodes have one voter, and both report that in their status',
  async () => {
    const place = new Place()
    onTestFinished(() => place[Symbol.asyncDispose]())
    const at = (name: string): string[] => ['--data-dir', place.path(name)]
    const primaryOf = async (name: string): Promise<FullStatus['primary']> => {
      // Ignore the exit code, which is nonzero until the node is ready.
      const { stdout } = await mycelium('status', ...at(name), '-o', 'json')
      return (JSON.parse(stdout) as FullStatus).primary
    }
    await must('init', '--name', 'garden', ...at('first'))
    await place.start('first')
    const token = await must('token', 'create', ...at('first'))
    await must('join', '--token-file', place.put('token', token), ...at('second'))
    // A node that is alone is also a single voter, but there is no other node that could vote.
    await vi.waitUntil(async () => (await primaryOf('first')).isLeader, PATIENCE)
    expect(await primaryOf('first')).toMatchObject({ message: '1 voter, tolerates 0 failures' })
    await place.start('second')
    for (const name of ['first', 'second']) {
      await vi.waitUntil(async () => {
        const { leader, voters, learners } = await primaryOf(name)
        return leader !== undefined && voters === 1 && learners === 1
      }, PATIENCE)
      expect(await must('status', '--wait', '--timeout', '60', ...at(name))).toMatch(
        /^state {4}1 voter, tolerates 0 failures: without a witness, only one of two nodes votes/m,
      )
    }
  },
  TEST_MS_MAX,
)
