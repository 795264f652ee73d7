/** Tests how the daemon tunes V8's optimizing compiler. */
import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'

const PROGRAM = fileURLToPath(new URL('programs/hot-function.ts', import.meta.url))

it('V8 optimises nothing at first, then optimises hot code once the process is busy', () => {
  const args = ['--allow-natives-syntax', '--no-concurrent-recompilation', PROGRAM]
  // Coverage changes what is optimised.
  const options = { encoding: 'utf8', env: { NODE_V8_COVERAGE: '' }, timeout: 60_000 } as const
  expect(spawnSync(process.execPath, args, options)).toMatchObject({
    stdout: 'at first: false\nbusy: true\n',
    stderr: '',
  })
}, 70_000)
