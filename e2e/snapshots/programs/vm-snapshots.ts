/**
 * usage: vm-snapshots.ts BUNDLE FOLDER MODE[,FIRMWARE] STEP..., as the first process of a PID and a
 * network namespace
 *
 * Runs a VM on two machines in a `--survive` mode. Its guest counts its boots on its disk, which
 * shows from which state it has booted. The steps are the keys of `STEPS`.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { globSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { BackupOverview } from '@mycelium/backup/component'
import { DrillLan } from '@mycelium/drills/testing'
import type { SnapshotView } from '@mycelium/storage/component'
import { makeCountingSystem } from '@mycelium/test-support/counting-system'
import { openSnapshotVolume } from '@mycelium/volume'
import { makeShellDisk } from '../../support/shell-disk.ts'

const [bundle = '', folder = '', kind = '', ...steps] = process.argv.slice(2)
const [mode, firmware] = kind.split(',') as [string, ('bios' | 'uefi')?]
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const WAIT_MS_MAX = 60_000
const INIT = `#!/bin/sh
read boots </boots; boots=$((boots + 1)); echo $boots >/boots; sync
while sleep 0.2; do tick=$((tick + 1)); echo $tick >/tick; sync /tick; echo "boot $boots"; done
`

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 5)
const [one, other] = lan.nodes
const run = (line: string, at = one): Promise<string> => at.type(line.split(' '))
const json = async <Result>(line: string, at = one): Promise<Result> =>
  JSON.parse(await run(`${line} -o json`, at)) as Result
const until = (what: string, check: () => Promise<boolean>) =>
  lan.formation.wait(
    () => check().then((isSo) => (isSo ? undefined : 'not yet'), String),
    what,
    WAIT_MS_MAX,
  )
const show = async (name: string) => (await other.command('vm.show', { name })).vm
const snapshots = async (): Promise<SnapshotView[]> =>
  (await json<{ disks: { snapshots: SnapshotView[] }[] }>('snapshot list box', other)).disks[0]!
    .snapshots

/** Waits for a guest to print, and returns its count of boots. */
async function bootsOf(name: string): Promise<number> {
  let boots = 0
  await until(`the boot of ${name}`, async () => {
    // Until it runs, its console has the last lines of the boot before.
    if ((await show(name)).state !== 'running') return false
    const { lines } = await other.command('vm.console', { name })
    boots = Number(/^boot (\d+)/.exec(lines.at(-1) ?? '')?.[1])
    return boots > 0
  })
  return boots
}

async function protectedBoots(): Promise<number> {
  const boots = await bootsOf('box')
  await until('protection', async () => (await show('box')).isProtected === true)
  return boots
}

async function remove(name: string): Promise<void> {
  await run(`vm stop ${name}`)
  await run(`vm delete ${name}`)
}

/** Returns the hash of each snapshot in each host's files. The VM must be stopped. */
async function storedSnapshots(): Promise<Record<string, string>[]> {
  const hashOn = async (path: string): Promise<Record<string, string>> => {
    await using volume = await openSnapshotVolume(path)
    const bytes = Buffer.alloc(volume.sizeBytes)
    const found: Record<string, string> = {}
    for (const { name } of volume.snapshots) {
      await volume.openSnapshot(name).read(0, bytes)
      found[name] = hash('sha256', bytes)
    }
    return found
  }
  const paths = globSync(
    join(
      folder,
      mode === 'memory' ? '*/disks/box-*/volume' : '*/components/volumes/copies/vm-box-*',
    ),
  )
  return await Promise.all(paths.map(hashOn))
}

const STEPS: Readonly<Record<string, () => Promise<void>>> = {
  /** Rolls back a stopped VM, whose snapshots are equal on both hosts, and removes one. */
  async rollback() {
    await run('vm stop box')
    await run('vm start box')
    assert.equal(await protectedBoots(), 2)
    await run('snapshot box spare')
    await run('vm stop box')
    await run('snapshot rm box spare')
    await run('rollback box --yes')
    const ids = (await snapshots()).map(({ id }) => id).join()
    await until('equal snapshots', async () => {
      const [first = {}, second] = await storedSnapshots()
      assert.deepEqual(first, second)
      return Object.keys(first).join() === ids
    })
    await run('vm start box')
    assert.equal(await protectedBoots(), 2)
  },
  /** Undoes that rollback while the VM runs. */
  async undo() {
    await run(`rollback box --to ${(await snapshots()).at(-1)!.name} --yes`, other)
    assert.equal(await protectedBoots(), 3)
  },
  async clone() {
    await run('clone box twin --from first', other)
    assert.equal(await bootsOf('twin'), 2)
    await remove('twin')
  },
  /** Continues a backup on the other host after a failover, and restores it. */
  async backup() {
    mkdirSync(join(folder, 'backups'))
    await run(`backup to ${join(folder, 'backups')}`)
    await until(
      'the first backup',
      async () => (await json<BackupOverview>('backup')).activity === undefined,
    )
    await run('vm failover box')
    const boots = await protectedBoots()
    const { items } = await json<BackupOverview>('backup run', other)
    assert.ok(
      items[0]!.saved!.sentBytes < 2 ** 19,
      `the second backup sent ${items[0]!.saved!.sentBytes} bytes`,
    )
    await remove('box')
    await run('restore box')
    assert.equal(await protectedBoots(), boots + 1)
  },
  async test() {
    assert.equal(
      (await json<BackupOverview>('backup test box')).items[0]?.tested?.summary,
      'it boots',
    )
    assert.deepEqual(
      (await one.command('vm.list', {})).vms.map(({ name }) => name),
      ['box'],
    )
  },
  /** A system with its own loader shuts down for a reboot and a drain, but not if forced. */
  async power() {
    const crashes = async (): Promise<number> => {
      const boots = await protectedBoots()
      const { lines } = await other.command('vm.console', { name: 'box' })
      return boots - 1 - Number(/clean (\d)/.exec(lines.at(-1) ?? '')?.[1])
    }
    const [before, boots] = [await crashes(), await bootsOf('box')]
    await run('vm reboot box')
    await until('the reboot', async () => (await bootsOf('box')) > boots)
    assert.equal(await crashes(), before)
    const { node } = await show('box')
    await run(`drain ${node} --accept standby,restart`)
    assert.notEqual((await show('box')).node, node)
    await run(`resume ${node}`)
    assert.equal(await crashes(), before)
    await run('vm stop box --force')
    await assert.rejects(run('vm reboot box'), /is stopped/)
    await run('vm start box')
    assert.equal(await crashes(), before + 1)
  },
  /** Kills the daemon that has begun a rollback. The hosts finish it. */
  async kill() {
    await run('vm stop box')
    await run('vm start box')
    await protectedBoots()
    const rolling = run('rollback box --to first --yes').catch(() => {})
    await until('the rollback to begin', async () => (await show('box')).startsAgain === true)
    await one.killDaemon()
    await rolling
    one.up()
    await until('the rollback to end', async () => (await show('box')).state === 'running')
    assert.equal(await protectedBoots(), 2)
  },
}

const image = firmware
  ? `${makeCountingSystem(folder, firmware)} --boot ${firmware}`
  : makeShellDisk(folder, INIT)
await run(`image import counter ${image} --format raw`)
await run(`vm create box --image counter --memory 128 --no-network --survive ${mode}`)
assert.equal(await protectedBoots(), 1)
assert.equal(
  (await json<{ snapshot: SnapshotView }>('snapshot box first', other)).snapshot.nodes.length,
  2,
)
for (const step of steps) {
  note(`step: ${step}`)
  await STEPS[step]!()
}
// A process that is killed reports no coverage.
await run('vm stop box')
for (const node of lan.nodes) await node.stopDaemon()
note('done')
process.exit(0)
