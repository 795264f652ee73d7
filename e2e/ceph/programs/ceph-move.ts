/**
 * usage: ceph-move.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Kills a daemon under a file system on Ceph, and then machines in the middle of moves.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { addCeph, type DrillNode, DrillLan, startDrillCeph } from '@mycelium/drills/testing'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 5)
const {
  formation,
  nodes: [one, other],
} = lan
const ceph = await startDrillCeph(lan.laptop, folder)
await addCeph(formation, ceph)

const mounted = join(folder, 'mounted')
/** A move records its progress after each 128 MiB. */
const data = randomBytes(250 * 2 ** 20)
const volume = (at: DrillNode, line: string): Promise<string> =>
  at.type(['volume', ...line.split(' ')])

async function until(at: DrillNode, wanted: RegExp): Promise<void> {
  const check = async (): Promise<string | undefined> => {
    const { message } = await at.command('volume.show', { name: 'data' })
    return wanted.test(message) ? undefined : message
  }
  await formation.wait(() => check().catch(String), String(wanted))
}

/** Adds or deletes the queueing discipline of the link of the machine that moves the volume. */
function changeQueue(verb: 'add' | 'delete', ...queue: readonly string[]): void {
  const line = ['tc', 'qdisc', verb, 'dev', 'eth0', 'root', ...queue]
  execFileSync('nsenter', [`--net=/proc/${one.pid}/ns/net`, '--', ...line])
}

async function killMove(engine: string, whileOff = async () => {}): Promise<void> {
  // At full speed, the move could end between its first report of progress and the kill.
  changeQueue('add', 'tbf', 'rate', '80mbit', 'burst', '128kb', 'latency', '20ms')
  const moving = assert.rejects(volume(one, `change data --engine ${engine}`))
  await until(one, /has reached \d+ MiB/)
  await one.failMachine()
  await moving
  await whileOff()
  one.up()
  await formation.waitVoters()
  changeQueue('delete')
  await assert.rejects(volume(other, `mount data ${mounted}`), /if that was cut off/)
}

await volume(one, 'create data --size 400M --engine ceph')
await volume(one, `mount data ${mounted}`)
await writeFile(join(mounted, 'before'), 'kept', { flush: true })
await one.killDaemon()
one.up()
await writeFile(join(mounted, 'data'), data, { flush: true })
await volume(one, 'unmount data')
note('the mount has outlasted its daemon')

await killMove('embedded', async () => {
  await assert.rejects(volume(other, 'change data --engine embedded'), /new replica .* is unusable/)
  assert.notEqual(await ceph.run('rbd', 'ls'), '')
  note('a move does not end with one replica')
})
await volume(other, 'change data --engine embedded')
assert.equal(await ceph.run('rbd', 'ls'), '')
await until(one, /2 replicas in sync/)
note('another node has resumed a move')

await killMove('ceph')
await volume(other, 'change data --engine embedded')
assert.equal(await ceph.run('rbd', 'ls'), '')
note('another node has cancelled a move')

await volume(other, `mount data ${mounted}`)
assert.equal(await readFile(join(mounted, 'before'), 'utf8'), 'kept')
assert.equal(hash('sha256', await readFile(join(mounted, 'data'))), hash('sha256', data))
await volume(other, 'unmount data')
process.exit(0)
