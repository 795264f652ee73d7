/** Runs programs/refusing-disk.ts, and checks the errors for a full or read-only disk. */
import { execFile, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it } from 'vitest'

const PROGRAM = fileURLToPath(new URL('programs/refusing-disk.ts', import.meta.url))
const mayMount =
  spawnSync('unshare', ['--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt']).status === 0
const why = mayMount ? '' : ' (not tried: needs the right to mount)'

const like = (pattern: RegExp): unknown => expect.stringMatching(pattern)
const FULL = like(/^[13] .*\/disk\/.*no space left on device.*To do: make room/s)
const READ_ONLY = like(/^[13] .*read-only file system.*To do: mount the disk/)

const withoutDaemon = (when: string, refusal: unknown): object => ({
  [`${when}: identity show`]: like(/^0 node .*garden/s),
  [`${when}: token list`]: like(/^0 /),
  [`${when}: audit show`]: like(/^0 .*network:founded/s),
  [`${when}: audit verify`]: like(/^0 the audit log is intact/),
  [`${when}: identity rotate`]: refusal,
  [`${when}: up`]: refusal,
})

it.runIf(mayMount)(
  `a full or read-only disk is reported, and can still be read${why}`,
  async ({ signal }) => {
    const args = ['--mount', process.execPath, '--conditions=@mycelium/source', PROGRAM]
    const { stdout } = await promisify(execFile)('unshare', args, { signal, killSignal: 'SIGKILL' })
    expect(JSON.parse(stdout)).toEqual({
      'full: init': FULL,
      'full, new: identity show': FULL,
      'nearly full: init': FULL,
      ...withoutDaemon('full', FULL),
      ...withoutDaemon('read-only', READ_ONLY),
      'read-only: init': READ_ONLY,
      'read-only: identity backup': like(/^0 .* is written/),
      'running: token create': FULL,
      'running: audit show': like(/^0 .*network:founded/s),
      'running: status': FULL,
    })
  },
)
