import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const PROGRAM = join(import.meta.dirname, 'programs/misuses.ts')

/** Each use has a process of its own, because a process emits a warning only once. */
async function warningsOf(use: 'correctly' | 'wrongly'): Promise<string[]> {
  const args = ['--conditions=@mycelium/source', PROGRAM, use]
  const { stderr } = await promisify(execFile)(process.execPath, args)
  return stderr.split('\n').filter((line) => line.includes('[MYCELIUM_'))
}

it('correct use causes no warning', async () => {
  expect(await warningsOf('correctly')).toEqual([])
})

it('warns of no standby, of writes during a checkpoint, and of writes to a standby', async () => {
  expect(await warningsOf('wrongly')).toEqual([
    expect.stringMatching(/without any standby/),
    expect.stringMatching(/written during checkpoint/),
    expect.stringMatching(/written before promote/),
  ])
})
