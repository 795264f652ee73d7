/**
 * usage: full-guest.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Lets a service that runs as root take all of a guest's disk, and then all of its memory. It fails
 * if `ps` does not tell, or if a command that the owner needs stops working.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ProjectView } from '@mycelium/compose/component'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const { signal } = new AbortController()
const WAIT_MS_MAX = 300_000
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

/** While the flag exists, it takes every block and inode that becomes free, as fast as it can. */
const SERVICE = `n=0
while sleep 0.3; do
  [ -e /data/leak ] && rm /data/leak &&
    exec awk 'BEGIN { for (;;) kept[n++] = sprintf("%4000s", n) }'
  [ -e /data/greedy ] || continue
  true >> /in-layer
  while true > /data/many/more-$((n += 1)); do :; done
  cat /dev/zero >> /data/row
  cat /dev/zero >> /in-layer
done 2> /dev/null`

const [place] = (await createWire(1, signal)).places
assert(place)
const node = new DrillNode({ name: 'node-1', place, folder, signal })
const formation = new Formation({ signal, progress: note }, { nodes: [node], slack: 3 })
await node.found('garden')
node.up()
await formation.wait(async () => ((await node.look())?.isReady ? undefined : 'not ready'), 'up')
const { archivePath, tag } = await prepareContainerArchive('busybox')

async function mycelium(...words: string[]): Promise<string> {
  note(`$ mycelium ${words.join(' ')}`)
  return await node.type(words)
}

const sh = (script: string): Promise<string> => mycelium('exec', 'shop', 'db', 'sh', '-c', script)

async function deploy(version: string, ...options: string[]): Promise<void> {
  const project = join(folder, 'shop')
  const db = {
    ...{ image: tag, restart: 'always', stop_signal: 'SIGKILL', network_mode: 'none' },
    command: ['sh', '-c', SERVICE.replaceAll('$', '$$$$')],
    volumes: ['data:/data', `./${version}:/version`],
  }
  mkdirSync(join(project, version), { recursive: true })
  writeFileSync(join(project, version, 'name'), version)
  const model = { services: { db }, volumes: { data: {} } }
  writeFileSync(join(project, 'compose.yaml'), JSON.stringify(model))
  await mycelium('deploy', project, '-y', '--archive', archivePath, ...options)
}

async function view(): Promise<ProjectView> {
  return (await node.command('project.list', { name: 'shop', withUsage: true })).projects[0]!
}

async function waitUntil(what: string, holds: (project: ProjectView) => boolean): Promise<void> {
  const lack = async (): Promise<string | undefined> => {
    const project = await view()
    return holds(project) ? undefined : JSON.stringify({ ...project, vm: undefined })
  }
  await formation.wait(lack, what, WAIT_MS_MAX)
  note(await node.type(['ps', 'shop']))
}

/** Waits until the service has all it can get, and checks that this is not the whole disk. */
async function checkFull(): Promise<void> {
  // The engine's own files come and go, so the totals are only almost reached.
  await waitUntil('a full disk', ({ usage: { disk } = {} }) => {
    if (disk === undefined) return false
    return disk.usedBytes > 0.99 * disk.totalBytes && disk.usedInodes > 0.99 * disk.totalInodes
  })
  const said = await sh('cat /dev/zero 2>&1 >> /data/row; stat -f -c "%a %b %d %c" /data')
  const [blocksFree = 0, blocks = 0, inodesFree = 0, inodes = 0] = said.match(/\d+/g)!.map(Number)
  assert.match(said, /Disk quota exceeded/)
  assert(blocksFree > 0.08 * blocks && inodesFree > 0.08 * inodes, said)
}

/** The console tells if the engine has died, or if a disk has no reserve. */
async function checkConsole(): Promise<void> {
  const { lines } = await node.command('vm.console', { name: 'shop' })
  note(lines.filter((line) => line.includes('memory')).join('\n'))
  assert.doesNotMatch(lines.join('\n'), /guest: .*(?:ended with|cannot|no reserve)/)
}

await deploy('first', '--disk', '256m', '--memory', '512', '--cpus', '1', '--standbys', '0')
await sh('mkdir /data/many; echo kept > /data/row')
await sh('echo in the layer > /own; echo in the volume > /data/saved')
await sh('cd /data/many; touch $(seq 13000) ../greedy')
await checkFull()
const failures: unknown[] = []
/** A boot is expensive, so one failure does not end the run. */
async function check(step: Promise<unknown>, output?: RegExp): Promise<void> {
  try {
    const said = await step
    if (output) assert.match(String(said), output)
  } catch (error) {
    note(`failed: ${String(error)}`)
    failures.push(error)
  }
}
await check(mycelium('cp', 'shop/db:/version/name', '-'), /first/)
await check(mycelium('cp', 'shop/db:/own', '-'), /in the layer/)
await check(mycelium('cp', 'shop/volume/data:/saved', '-'), /in the volume/)
await check(mycelium('data', 'ls', 'shop/db:/data'), /greedy/)
await check(mycelium('stop', 'shop', 'db'))
await check(mycelium('cp', 'shop/db:/own', '-'), /in the layer/)
await check(mycelium('start', 'shop'))
await check(deploy('second'))
await check(mycelium('exec', '--one-off', 'shop', 'db', 'cat', '/version/name'), /^second$/)
await check(mycelium('restart', 'shop'))
await check(mycelium('stop', 'shop'))
await check(mycelium('start', 'shop'))
await check(checkFull())
await check(mycelium('stop', 'shop', 'db'))
await check(mycelium('data', 'rm', '-r', 'shop/volume/data:/'))
await waitUntil('room', ({ notes, usage }) => usage !== undefined && notes.length === 0)

await mycelium('start', 'shop')
await sh('touch /data/leak')
await waitUntil(
  'a restart for lack of memory',
  ({ state, services, notes }) =>
    state === 'degraded' &&
    services[0]?.restarts?.reason === 'out-of-memory' &&
    notes.some((line) => line.includes('larger --memory than 512 MiB')),
)
await checkConsole()
assert.deepEqual(failures, [])
note('all held')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
