/** Tests the CPU cgroup that `up` creates at a terminal. Nodes use only loopback. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createCpuGroup, type CpuGroup, removeCpuGroup } from '@mycelium/interface/cpu-group'
import { guestNice } from '@mycelium/interface/system'
import { afterEach, beforeEach, expect, it, onTestFinished, type TestContext } from 'vitest'
import { BUNDLE } from './bundle.ts'
import { must, Place } from './commands-kit.ts'
import { Terminal } from './terminal.ts'

let place: Place
const at = (): string[] => ['--data-dir', place.path('node')]
const up = (): string =>
  [process.execPath, BUNDLE, 'up', '--listen /ip4/127.0.0.1/tcp/0', ...at()].join(' ')

beforeEach(async () => {
  place = new Place()
  await must('init', '--name', 'home', ...at())
})

afterEach(async () => {
  await place[Symbol.asyncDispose]()
})

/** Creates the cgroup of a login, which keeps the node's weight away from other tests. */
function createLoginGroup({ skip }: TestContext): CpuGroup {
  try {
    const group = createCpuGroup(`login-${process.pid}`, 0)
    onTestFinished(() => removeCpuGroup(group.folder))
    return group
  } catch (error) {
    return skip(`this user may not create CPU cgroups: ${String(error)}`)
  }
}

it('outweighs other programs and ranks its guests, until it ends', async (context) => {
  const { folder, version } = createLoginGroup(context)
  const enter = `echo $$ > ${join(folder, 'cgroup.procs')}; echo "pid $$"`
  await using terminal = new Terminal(`${enter}; exec ${up()}`)
  const [, pid] = await terminal.until(/pid (\d+)\n.*home is up/s)
  expect(guestNice(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))).toBeGreaterThan(0)
  const own = join(folder, 'mycelium-node')
  const [weight = 0, usual = 0] = [own, folder].map((one) =>
    Number(readFileSync(join(one, version === 1 ? 'cpu.shares' : 'cpu.weight'), 'utf8')),
  )
  expect(Math.round(weight / usual)).toBe(9)

  terminal.type('\u0003')
  expect(await terminal.exited).toBe(0)
  expect(existsSync(own)).toBe(false)
})

it.runIf(process.getuid?.() === 0)('warns and runs without cgroups (only as root)', async () => {
  const line = `umount --recursive --lazy /sys/fs/cgroup; exec ${up()}`
  await using terminal = new Terminal(line, { prefix: ['unshare', '--mount'] })
  await terminal.until(/home is up/)
  expect(terminal.shown).toMatch(/no CPU cgroup of its own \(no cgroup .* is mounted\)/)
})
