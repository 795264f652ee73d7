/** How a QEMU's memory is tracked as the host's permissions shrink. */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { describe, expect, it, vi } from 'vitest'

/** The directory in which sockets briefly have a name. */
const MEMORY_FOLDER = '/dev/shm'
const program = fileURLToPath(new URL('./programs/tracked-guest.ts', import.meta.url))

interface Tracked {
  readonly tier: string
  readonly lines: readonly string[]
  readonly mayReadPageMap: boolean
}

/** @param capabilities - the ones to drop; a root host then runs QEMU as another user */
function track(...capabilities: readonly string[]): Tracked {
  const node = [process.execPath, '--conditions=@mycelium/source', program]
  const without = capabilities.map((name) => `-${name}`).join(',')
  const [command = '', ...args] =
    capabilities.length === 0
      ? node
      : ['setpriv', `--bounding-set=${without}`, `--inh-caps=${without}`, ...node]
  const { stdout, stderr } = spawnSync(command, args, { encoding: 'utf8' })
  if (stdout === '') throw new Error(stderr)
  return JSON.parse(stdout) as Tracked
}

describe.skipIf(process.getuid?.() !== 0)('a host that runs QEMU as nobody [needs root]', () => {
  it('uses the best tracking tier without a warning if it may ptrace QEMU', ({ skip }) => {
    const { tier, lines } = track()
    skip(tier !== 'async', `this kernel has no tier async: ${lines.join()}`)
    expect(lines).toEqual([])
  })

  it('uses the preloaded shim without a warning if it may not ptrace QEMU', ({ skip }) => {
    skip(track().tier !== 'async', 'this kernel has no tier async')
    const { tier, lines, mayReadPageMap } = track('sys_ptrace')
    skip(!mayReadPageMap, 'this kernel shows page maps only with CAP_SYS_PTRACE')
    expect({ tier, lines }).toEqual({ tier: 'async', lines: [] })
  })

  it('falls back to the dirty log with a warning if it may not read the page map', () => {
    const { tier, lines, mayReadPageMap } = track('sys_ptrace', 'perfmon', 'sys_admin')
    expect({ tier, mayReadPageMap }).toEqual({ tier: 'log', mayReadPageMap: false })
    expect(lines).toEqual([
      expect.stringMatching(/^dirty pages are found by tier log, not by async, sync: .*denied$/),
    ])
  })

  it('leaves no directory behind', async () => {
    const before = readdirSync(MEMORY_FOLDER)
    track()
    // Other processes may briefly have a file there too.
    const isLeft = (name: string): boolean => !before.includes(name)
    await vi.waitUntil(() => !readdirSync(MEMORY_FOLDER).some(isLeft), { timeout: 10_000 })
  })
})
