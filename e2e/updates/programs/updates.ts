/**
 * usage: updates.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Publishes images of `web` in a registry on the test LAN, which has no route out, and lets the
 * network update a real guest. PostgreSQL runs beside it, and takes rows all the time.
 *
 * Version 2 is good. Version 3 is unhealthy, and both machines lose power while it runs. Version 4
 * also migrates the data so that no other version can read it. The project then takes a good
 * system, and returns from one that cannot boot.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { ProjectView } from '@mycelium/compose/component'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { DrillLan, SHOP } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { pushArchive } from '../../support/push-archive.ts'
import { useFakeDebian } from '../fake-debian.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const WAIT_MS_MAX = 1_200_000
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

const busybox = await prepareContainerArchive('busybox')
const postgres = await prepareContainerArchive('postgres')
const publishSystem = await useFakeDebian(folder)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 3)
const [one, other] = lan.nodes

// This process cannot reach the LAN, so it fills the registry through a local one.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
const { prefix, address } = lan.laptop
const registry = await startLocalRegistry({ prefix, address, directory: folder })
/** The rows that PostgreSQL has acknowledged. */
const rows: number[] = []
let rowCount = 0
let writing: Promise<void> | undefined

async function publish(version: number): Promise<void> {
  note(`publishing version ${version}`)
  const Env = ['PATH=/usr/sbin:/usr/bin', `VERSION=${version}`]
  await pushArchive(busybox.archivePath, new URL(`http://${own.host}/v2/web/`), { Env })
}

async function mycelium(...words: string[]): Promise<string> {
  const said = await one.type(words)
  note(`$ mycelium ${words.join(' ')}\n${said}`)
  return said
}

const sql = (text: string) => other.type(['exec', SHOP, 'db', 'psql', '-Atc', text])
const running = async () =>
  (await one.type(['exec', SHOP, 'web', 'sh', '-c', 'echo $VERSION'])).trim()

async function view(): Promise<ProjectView> {
  return (await one.command('project.list', { name: SHOP })).projects[0]!
}

async function updateEvents(): Promise<string[]> {
  const { events } = await one.command('events.list', { subject: SHOP })
  return events.map(({ message }) => message).filter((line) => /update of|was updated/.test(line))
}

/** Writes rows until a condition holds. Commands may fail meanwhile, as after a power failure. */
async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  for (const end = Date.now() + WAIT_MS_MAX; !(await holds().catch(() => false));) {
    if (Date.now() > end) {
      for (const command of ['ps', 'events', 'data deploy-log', 'logs'])
        await mycelium(...command.split(' '), SHOP).catch((error: unknown) => note(String(error)))
      assert.fail(`it has waited in vain for ${what}`)
    }
    const row = ++rowCount
    // It is not awaited, because it waits for a guest that does not boot.
    writing ??= sql(`insert into rows values (${row})`)
      .then(
        () => void rows.push(row),
        () => {},
      )
      .finally(() => (writing = undefined))
    await setTimeout(5_000)
  }
  await writing
  note(what)
}

/** Sets a window of two hours that opens at this distance from now. */
async function schedule(hours: number, ...options: string[]): Promise<void> {
  const at = (more: number) => new Date(Date.now() + more * 3_600_000).toISOString().slice(11, 16)
  const window = `${at(hours)}-${at(hours + 2)}`
  await mycelium('update', SHOP, '--schedule', window, '--time-zone', 'UTC', ...options)
}

/** Waits until the history has this many updates, and returns the last. */
async function outcome(count: number): Promise<string> {
  await until(`outcome ${count}`, async () => (await updateEvents()).length >= count)
  const events = await updateEvents()
  note(events.join('\n'))
  assert.equal(events.length, count)
  const stored = (await sql('select n from rows')).trim().split('\n').map(Number)
  assert.deepEqual(
    rows.filter((row) => !stored.includes(row)),
    [],
    'rows are lost',
  )
  return events.at(-1)!
}

const COMPOSE = `services:
  web:
    image: ${registry.host}/web
    entrypoint: [sh, -c]
    command: ['[ $$VERSION != 4 ] || touch /data/migrated; echo runs $$VERSION; exec httpd -f']
    stop_signal: SIGKILL
    ports: ['80:80']
    volumes: ['web:/data']
    healthcheck:
      test: [CMD-SHELL, '[ $$VERSION -lt 3 ] && [ ! -e /data/migrated ]']
      interval: 10s
      retries: 1
  db:
    image: ${postgres.tag}
    environment: { POSTGRES_PASSWORD: only-for-this-test }
    volumes: ['db:/var/lib/postgresql']
volumes: { web: {}, db: {} }
`
mkdirSync(join(folder, SHOP))
writeFileSync(join(folder, SHOP, 'compose.yaml'), COMPOSE)
await publish(1)
const options = [
  '--archive',
  postgres.archivePath,
  '--insecure-registry',
  registry.host,
  '--cpus',
  '1',
]
await mycelium('deploy', join(folder, SHOP), ...options, '--survive', 'disk')
await until('the table', () => sql('create table if not exists rows (n int)').then(() => true))
const database = (await view()).services.find(({ name }) => name === 'db')?.containerId
const CHECK = ['update', SHOP, '--check', '--only', 'images']
assert.match(await mycelium(...CHECK), /Everything is up to date/)

await publish(2)
await schedule(3)
assert.match(await mycelium(...CHECK), /newer images of web/)
assert.match(await mycelium('ps'), /updates: images daily[^]*newer images of web. To do: wait/)
assert.equal(await running(), '1')
await schedule(-1)
assert.match(await outcome(1), /shop was updated to newer images of web/)
assert.equal(await running(), '2')
assert.equal((await view()).services.find(({ name }) => name === 'db')?.containerId, database)
assert.doesNotMatch(await mycelium('ps'), /can be updated/)

await publish(3)
await schedule(-1)
await until('version 3 runs', async () => (await running()) === '3')
await Promise.all(lan.nodes.map((node) => node.pullPlug()))
await Promise.all(lan.nodes.map((node) => node.restorePower()))
assert.match(await outcome(2), /has failed: web .* runs its former version again, with all data/)
assert.equal(await running(), '2')
assert.match(await mycelium('data', 'deploy-log', SHOP), /web \| runs 3/)
await mycelium(...CHECK)
assert.match(await mycelium('ps'), /newer images of web \(which has failed\)/)

await publish(4)
await schedule(-1)
assert.match(await outcome(3), /Its former version is back, but fails too/)
const { findings } = await other.command('overview.show', {})
const { severity, fix = '' } = findings.find(({ key }) => key === `update-stuck/${SHOP}`) ?? {}
assert.equal(severity, 'critical')
const [, rollback = ''] = /mycelium (rollback .*) \(this drops all .* since/.exec(fix) ?? []
await mycelium(...rollback.split(' '), '--yes')
await until('the repair', async () => (await view()).state === 'running')
assert.equal(await running(), '2')
assert.doesNotMatch(await mycelium('ps'), /fails too/)
// The rollback has dropped rows, as it said.
rows.length = 0

await publishSystem(2, (program) => Buffer.concat([program, Buffer.of(0)]))
assert.match(await mycelium('update', SHOP, '--check', '--only', 'system'), /security updates/)
await schedule(-1, '--only', 'system')
assert.match(await outcome(4), /shop was updated to a newer system/)
assert.doesNotMatch(await mycelium('ps'), /security updates/)

await publishSystem(3, () => Buffer.from('not a program'))
await mycelium('update', SHOP, '--check', '--only', 'system')
await schedule(-1, '--only', 'system')
assert.match(await outcome(5), /newer system has failed: its engine .* runs its former version/)
assert.match(await mycelium('ps'), /its system \(which have failed\)/)
assert(rows.length > 2)
note(`all held, with ${rows.length} rows`)
// A daemon that is killed reports no coverage.
await Promise.all(lan.nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
