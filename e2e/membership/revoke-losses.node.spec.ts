import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { expect, it, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { Machine, PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

/** Runs the command at a terminal, at which the user types `keys`. */
async function typeAtTerminal(words: readonly string[], keys: string) {
  const line = [process.execPath, BUNDLE, ...words].map((word) => `'${word}'`).join(' ')
  const child = spawn('script', ['-qec', line, '/dev/null'], { stdio: ['pipe', 'pipe', 'inherit'] })
  child.stdin.write(keys)
  const [said] = await Promise.all([text(child.stdout), once(child, 'exit')])
  return { exitCode: child.exitCode, said }
}

it('revoke at a terminal names the loss of the majority, and asks', async () => {
  await using place = new Place()
  const [ann, bob] = [new Machine(place, 'ann'), new Machine(place, 'bob')]
  await ann.found()
  await bob.join(ann)
  const revoke = ['revoke', ann.node, ...bob.at]
  await vi.waitFor(async () => {
    expect(await must('nodes', ...bob.at)).toContain('connected directly')
  }, PATIENCE)
  // Without a witness, only the founder of two nodes votes.
  expect(await typeAtTerminal(revoke, '\n')).toEqual({
    exitCode: 4,
    said: expect.stringMatching(/warning: without ann, the shared state has no majority/) as string,
  })
  expect(await must('nodes', ...bob.at)).toContain('connected directly')
  const { exitCode, said } = await typeAtTerminal(revoke, 'y\n')
  expect([exitCode, said]).toEqual([0, expect.stringContaining('is no longer a member')])
})
