/** Tests the lifecycle of a VM on a volume, on one machine. `demo.e2e.spec.ts` covers failovers. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { EXIT_CONFLICT, EXIT_USAGE, type ResultOf } from '@mycelium/component'
import type { VM_COMMANDS } from '@mycelium/vms'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { makeShellDisk, NO_MKFS } from '../support/shell-disk.ts'

const PATIENCE = { timeout: 120_000, interval: 100 }
const TEST_MS_MAX = 300_000

/**
 * An init script that counts boots on its disk. It reboots after the first, and powers off after
 * the second.
 */
const INIT = `#!/bin/sh
read boots </boots; boots=$((boots + 1)); echo $boots >/boots; sync
[ $boots != 1 ] || echo b >/proc/sysrq-trigger
[ $boots != 2 ] || echo o >/proc/sysrq-trigger
room=$(($(stat -fc '%b * %S' /) >> 20))
while sleep 0.2; do
  tick=$((tick + 1)); echo plaintext $tick >/tick
  sync /tick && echo "boot $boots room $room tick $tick"
done
`

let place: Place
let daemon: ChildProcess
const at = (): string[] => ['--data-dir', place.path('a')]
const type = (line: string) => mycelium(...line.split(' '), ...at())
const run = (line: string) => must(...line.split(' '), ...at())
const show = async () =>
  JSON.parse(await run('vm show box -o json')) as ResultOf<(typeof VM_COMMANDS)['vm.show']>
const prints = (line: RegExp) =>
  vi.waitFor(async () => expect(await run('vm console box')).toMatch(line), PATIENCE)

async function up(): Promise<void> {
  const args = [BUNDLE, 'up', ...at(), '--listen', '/ip4/127.0.0.1/tcp/0']
  daemon = spawn(process.execPath, args, { stdio: 'ignore' })
  await vi.waitFor(() => run('vm list'), PATIENCE)
}

async function down(signal: NodeJS.Signals): Promise<void> {
  const exited = once(daemon, 'exit')
  if (daemon.kill(signal)) await exited
}

describe.skipIf(NO_MKFS)(`a VM whose disk survives${NO_MKFS}`, { timeout: TEST_MS_MAX }, () => {
  const create = 'vm create box --image counter --memory 128 --no-network'

  beforeAll(async () => {
    place = new Place()
    await run('init --name garden')
    await up()
    await must(
      'image',
      'import',
      'counter',
      makeShellDisk(place.folder, INIT),
      '--format',
      'raw',
      ...at(),
    )
  }, TEST_MS_MAX)

  afterAll(async () => {
    await type('vm stop box') // its host process would outlive the daemon
    await down('SIGTERM')
    await place[Symbol.asyncDispose]()
  }, TEST_MS_MAX)

  it.each([
    ['--encrypt', 'add --survive disk'],
    ['--disk 8', 'has 16 MiB, more than 8: --disk 16'],
    ['--survive disk --disk 8', 'has 16 MiB, more than 8: --disk 16'],
    ['--survive disk --best-effort', 'leave out --best-effort'],
    ['--survive disk --unprotected hold', 'leave out --unprotected hold'],
    ['--survive disk --image redis', 'redis has no disk'],
  ])('is refused with %s', async (options, words) => {
    const { exitCode, stderr } = await type(`${create} ${options}`)
    expect(stderr).toContain(words)
    expect(exitCode).toBe(EXIT_USAGE)
  })

  it('recovers from a kill during its creation, reboots, and powers off', async () => {
    const creating = type(`${create} --survive disk --disk 256 --encrypt -o json`)
    const hasVolume = async () => (await run('volume list')).includes('vm-box')
    await vi.waitUntil(hasVolume, { ...PATIENCE, interval: 5 })
    await down('SIGKILL')
    await creating
    await up()
    await run('vm start box')
    await vi.waitFor(async () => expect(await run('vm list')).toMatch('ended by itself'), PATIENCE)
  })

  it('protects its volume from deletion, and stores no plaintext in a replica', async () => {
    const { exitCode, stderr } = await type(`volume delete ${(await show()).vm.volume?.name}`)
    expect(stderr).toContain('VM box')
    expect(exitCode).toBe(EXIT_CONFLICT)
    const copies = place.path('a/components/volumes/copies')
    expect(spawnSync('grep', ['-rq', 'plaintext', copies]).status).toBe(1)
    expect(parseInt(execFileSync('du', ['-sm', copies], { encoding: 'utf8' }))).toBeLessThan(64)
  })

  it('boots with its earlier writes, and a file system that fills its disk', async () => {
    await run('vm start box')
    await prints(/boot 3 room 2\d\d /)
    expect((await type('vm delete box')).exitCode).toBe(EXIT_CONFLICT)
  })

  it('restarts by itself after the whole network has failed, on a resized disk', async () => {
    const { vm, here } = await show()
    await run(`volume resize ${vm.volume?.name} --size 512M`)
    await down('SIGKILL')
    process.kill(here!.pid!, 'SIGKILL')
    await up()
    await prints(/boot 4 room [45]\d\d /)
  })

  it('cannot migrate without standbys, and the error suggests adding one', async () => {
    await run('vm protect box --standbys 0')
    const other = await must('init', '--name', 'other', '--data-dir', place.path('b'), '-o', 'json')
    const { node } = JSON.parse(other) as { readonly node: string }
    expect((await type(`vm migrate box --to ${node}`)).stderr).toContain(
      'vm protect box --standbys 1',
    )
  })

  it('is stopped, and deleted with its volume', async () => {
    expect(await run('vm stop box')).toMatch(/^box +stopped /m)
    await run('vm delete box')
    expect(await run('volume list')).not.toContain('vm-box')
  })
})
