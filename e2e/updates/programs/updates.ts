/**
 * usage: updates.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Publishes images of `web` in a registry on the test LAN, which has no route out, and lets the
 * network update a real guest. PostgreSQL runs beside it, and takes rows all the time.
 *
 * Versions 1 and 4 are good, and the others are unhealthy. Versions 3 and 5 also migrate the data
 * so that no other version can read it. Both machines lose power once in each step that the updates
 * to 2 and 3 go through. The project then takes a good system, and returns from one that cannot
 * boot.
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
import { note } from '../../support/steps.ts'
import { useFakeDebian } from '../fake-debian.ts'
import { usePowerCuts } from '../power-cuts.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const WAIT_MS_MAX = 1_200_000

const busybox = await prepareContainerArchive('busybox')
const postgres = await prepareContainerArchive('postgres')
const publishSystem = await useFakeDebian(folder)
const cutPower = await usePowerCuts(folder)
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
  const { events } = await one.command('events.list', { subject: SHOP, limit: 1_000 })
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

/** Returns a function that says whether `web` has a container that it had not at the first call. */
function watchReplacement(): () => Promise<boolean> {
  let first: string | undefined
  return async () => {
    const { services } = await view()
    const ids = services.flatMap(({ name, containerId }) => (name === 'web' && containerId) || [])
    first ??= ids[0]
    return ids.some((id) => id !== first)
  }
}

/** Lets both machines lose power in a step, and switches them on again. */
async function failIn(step: string, isMidway?: () => Promise<boolean>): Promise<void> {
  let isCut = false
  const cut = cutPower(lan.nodes, step, isMidway).finally(() => (isCut = true))
  await until(`a power failure in the step ${step}`, async () => isCut)
  note(await cut)
  await Promise.all(lan.nodes.map((node) => node.restorePower()))
}

/** Waits until the history has this many updates, and returns the last. */
async function outcome(count: number): Promise<string> {
  await until(`outcome ${count}`, async () => (await updateEvents()).length >= count)
  await until('PostgreSQL answers', () => sql('select 1').then(() => true))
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

const composeWith = (updateConfig: string): string => `services:
  web:
    image: ${registry.host}/web
    entrypoint: [sh, -c]
    command:
      - 'case $$VERSION in 3|5) touch /data/migrated; esac; echo runs $$VERSION; exec httpd -f'
    stop_signal: SIGKILL
    ports: ['80:80']
    volumes: ['web:/data']
    healthcheck:
      test: [CMD-SHELL, 'case $$VERSION in 1|4) [ ! -e /data/migrated ];; *) false; esac']
      interval: 10s
      timeout: 5m
      retries: 1
    deploy: { update_config: { ${updateConfig} } }
  db:
    image: ${postgres.tag}
    environment: { POSTGRES_PASSWORD: only-for-this-test }
    volumes: ['db:/var/lib/postgresql']
volumes: { web: {}, db: {} }
`

/** Deploys version 1. */
async function deploy(updateConfig = ''): Promise<void> {
  mkdirSync(join(folder, SHOP), { recursive: true })
  writeFileSync(join(folder, SHOP, 'compose.yaml'), composeWith(updateConfig))
  await publish(1)
  const images = ['--archive', postgres.archivePath, '--insecure-registry', registry.host]
  await mycelium('deploy', join(folder, SHOP), ...images, '--cpus', '1', '--survive', 'disk')
  await untilRunning()
}

/** An update begins only while nothing is wrong, and is otherwise put off for 15 minutes. */
async function untilRunning(): Promise<void> {
  await until('the project runs', async () => (await view()).state === 'running')
  await lan.waitProtected(SHOP)
}

await deploy('failure_action: rollback')
await until('the table', () => sql('create table if not exists rows (n int)').then(() => true))
const CHECK = ['update', SHOP, '--check', '--only', 'images']

await publish(2)
await schedule(-1)
await failIn('snapshot')
await failIn('apply', watchReplacement())
await failIn('judge')
await failIn('return', watchReplacement())
await failIn('judge-return')
assert.match(await outcome(1), /has failed: web .* runs its former version again, with all data/)
assert.equal(await running(), '1')
assert.match(await mycelium('data', 'deploy-log', SHOP), /web \| runs 2/)
await mycelium(...CHECK)
assert.match(await mycelium('ps'), /newer images of web \(which has failed\)/)

await untilRunning()
const keptCount = rows.length
await publish(3)
await schedule(-1)
await failIn('roll-back', async () => (await view()).vm?.isRollingBack === true)
await failIn('judge-rollback')
// The rollback has dropped rows. A second one would drop those that follow too.
rows.length = keptCount
await failIn('report')
assert.match(await outcome(2), /has failed: web .* was dropped. It runs its former version again/)
await untilRunning()
assert.equal(await running(), '1')
const snapshots = await mycelium('snapshot', 'list', SHOP, '-o', 'json')
assert.equal(snapshots.match(/"reason": ?"rollback"/g)?.length, 1)

await deploy()
const database = (await view()).services.find(({ name }) => name === 'db')?.containerId
assert.match(await mycelium(...CHECK), /Everything is up to date/)
await schedule(3)
await publish(4)
assert.match(await mycelium(...CHECK), /newer images of web/)
assert.match(await mycelium('ps'), /updates: images daily[^]*newer images of web. To do: wait/)
assert.equal(await running(), '1')
await schedule(-1)
assert.match(await outcome(3), /shop was updated to newer images of web/)
assert.equal(await running(), '4')
assert.equal((await view()).services.find(({ name }) => name === 'db')?.containerId, database)
assert.doesNotMatch(await mycelium('ps'), /can be updated/)

await publish(5)
await schedule(-1)
assert.match(await outcome(4), /Its former version is back, but fails too/)
const { findings } = await other.command('overview.show', {})
const { severity, fix = '' } = findings.find(({ key }) => key === `update-stuck/${SHOP}`) ?? {}
assert.equal(severity, 'critical')
const [, rollback = ''] = /mycelium (rollback .*) \(this drops all .* since/.exec(fix) ?? []
await mycelium(...rollback.split(' '), '--yes')
await untilRunning()
assert.equal(await running(), '4')
assert.doesNotMatch(await mycelium('ps'), /fails too/)
// The rollback has dropped rows, as it said.
rows.length = 0

await publishSystem(2, 'good')
assert.match(await mycelium('update', SHOP, '--check', '--only', 'system'), /security updates/)
await schedule(-1, '--only', 'system')
assert.match(await outcome(5), /shop was updated to a newer system/)
assert.doesNotMatch(await mycelium('ps'), /security updates/)

await publishSystem(3, 'broken')
await mycelium('update', SHOP, '--check', '--only', 'system')
await schedule(-1, '--only', 'system')
assert.match(await outcome(6), /newer system has failed: its engine .* runs its former version/)
assert.match(await mycelium('ps'), /its system \(which have failed\)/)
assert(rows.length > 2)
note(`all held, with ${rows.length} rows`)
// A daemon that is killed reports no coverage.
await Promise.all(lan.nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
