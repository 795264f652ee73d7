/**
 * Updates three daemons of a release to this build, one by one, under a protected VM. Its host
 * processes must run on, be found by the new daemons, and obey them; TAP.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import type { CommandResult } from '../packages/drills/src/testing.ts'
import { killAll, survivors, withEnvironment } from '../packages/node/test/process-family.ts'
import { root } from './system.ts'

const BIN = 'packages/node/dist/bin.js'
const NODES = ['one', 'two', 'three']
const PATIENCE_MS = 300_000
const LOOK_MS = 500

type Shown = CommandResult<'vm.show'>

const [checkout] = process.argv.slice(2)
const [released, current] = [resolve(checkout ?? '', BIN), join(root, BIN)]
if (checkout === undefined || !existsSync(released)) {
  console.error('usage: npm run released-hosts -- FOLDER, with a built checkout of a release')
  process.exit(2)
}

const folder = mkdtempSync(join(tmpdir(), 'released-hosts-'))
chmodSync(folder, 0o711) // started by root, QEMU runs as somebody else
const env = { ...process.env, MYCELIUM_CONFIG_DIR: folder }
const daemons = new Map<string, ChildProcess>()

function run(bin: string, node: string, line: string, input = ''): string {
  const args = [bin, ...line.split(' '), '--data-dir', join(folder, node)]
  return execFileSync(process.execPath, args, { env, input, encoding: 'utf8', stdio: 'pipe' })
}

function up(bin: string, node: string): void {
  const args = [bin, 'up', '--data-dir', join(folder, node), '--listen', '/ip4/127.0.0.1/tcp/0']
  daemons.set(node, spawn(process.execPath, args, { env, stdio: 'ignore' }))
  run(current, node, 'status --wait')
}

async function until(node: string, isSo: (shown: Shown) => boolean): Promise<Shown> {
  const endMs = performance.now() + PATIENCE_MS
  for (;;) {
    const text = run(current, node, 'vm show cache -o json')
    const shown = JSON.parse(text) as Shown
    if (isSo(shown)) return shown
    assert.ok(performance.now() < endMs, text)
    await setTimeout(LOOK_MS)
  }
}

const isProtected = ({ vm, here }: Shown): boolean =>
  vm.protectedBy.length === 2 && here?.pid !== undefined
const identityOf = ({ vm, here }: Shown): unknown[] => [vm.node, vm.epoch, here?.role, here?.pid]

after(async () => {
  const family = withEnvironment(`MYCELIUM_CONFIG_DIR=${folder}`)
  killAll(family)
  await survivors(family)
  rmSync(folder, { recursive: true })
})

test('hosts of the release run on under daemons of this build', async () => {
  for (const node of NODES) {
    if (node === 'one') run(released, node, 'init --name garden')
    else run(released, node, 'join --token-file -', run(released, 'one', 'token create'))
    up(released, node)
  }
  run(released, 'one', 'vm create cache --image redis --memory 128 --no-network --backups 2')
  for (const [node, daemon] of [...daemons]) {
    const before = await until(node, isProtected)
    daemon.kill('SIGTERM')
    await once(daemon, 'exit')
    up(current, node)
    assert.deepEqual(identityOf(await until(node, isProtected)), identityOf(before))
  }
  const { vm: before } = await until('one', isProtected)
  run(current, 'one', 'vm failover cache')
  await until('one', (shown) => shown.vm.node !== before.node && isProtected(shown))
  run(current, 'one', 'vm stop cache')
  for (const node of NODES) await until(node, ({ here }) => here === undefined)
})
