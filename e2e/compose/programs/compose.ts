/**
 * usage: compose.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Tests the whole lifecycle of one project on two machines, since each guest takes a minute to
 * boot. It prints its steps, and fails if a guarantee is violated.
 *
 * The short form saves emulated work: its guest has one CPU and few health checks. The long form
 * also runs the test cases for Compose's keys in the guest. It adds `drill failover` and a
 * container from a registry, an unchanged deploy and a stop as well.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { ProjectView } from '@mycelium/compose/component'
import { KEY_OBSERVATIONS, observeKeyCases, writeKeyCases } from '@mycelium/compose/testing'
import { type Deployed, DrillLan, ProjectDrill, SHOP } from '@mycelium/drills/testing'
import { ENGINE_PORT, prepareContainerArchive } from '@mycelium/images'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'
import { runFirstContainer } from '../compose-registry.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const SLACK = 3
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const deps = { folder, signal: new AbortController().signal, note }

const lan = await DrillLan.form(deps, SLACK)
const [one, other] = lan.nodes

async function mycelium(at: typeof one, ...words: string[]): Promise<string> {
  note(`${at.name} $ mycelium ${words.join(' ').slice(0, 80)}`)
  return await at.type(words)
}

async function conditions(): Promise<Record<string, string>> {
  const { projects } = JSON.parse(await one.type(['ps', '-o', 'json'])) as {
    projects: ProjectView[]
  }
  const services = projects.flatMap((project) => project.services)
  return Object.fromEntries(services.map(({ name, condition }) => [name, condition]))
}

/** Attempts a TCP connection, and returns `open` or the reason for the failure. */
function knock(prefix: readonly string[], host: string, port: number): string {
  const script = `net.connect(${port}, '${host}', () => end('open')).on('error', (e) => end(e.code))
    setTimeout(end, 10_000, 'silent')
    function end(how) { process.stdout.write(how); process.exit() }`
  const [program = '', ...args] = [...prefix, process.execPath, '-e', script]
  return spawnSync(program, args, { encoding: 'utf8' }).stdout
}

if (!IS_LONG_FORM) {
  mkdirSync(join(folder, SHOP))
  const fewChecks = 'services: { db: { healthcheck: { interval: 1h, start_interval: 2s } } }'
  writeFileSync(join(folder, SHOP, 'compose.override.yaml'), fewChecks)
}
// The long form runs `mycelium drill project` too, with the other failures and the power cut.
const init = {
  kills: 1,
  deaths: ['plug'],
  seconds: 1,
  powerCut: false,
  slack: SLACK,
  deployOptions: shortOrLong(['--cpus', '1'], []),
} as const
const report = await new ProjectDrill(lan, init, deps).run().catch(async (error: unknown) => {
  for (const command of ['ps', 'logs', 'vm console'])
    console.error(await mycelium(one, ...command.split(' '), SHOP).catch(String))
  throw error
})
assert.deepEqual(report.failures, [])
assert.deepEqual(
  report.kills.map(({ ranGuest, heldAddress }) => ({ ranGuest, heldAddress })),
  [{ ranGuest: true, heldAddress: true }],
)
assert(report.acknowledged !== null && report.acknowledged > 0 && report.missing === 0)

const { address } = await lan.waitProtected(SHOP)
const history = await mycelium(other, 'events', SHOP)
note(`the client waited ${report.kills[0]?.clientGapMs} ms\n${history}`)
assert.match(
  history,
  /shop was deployed[^]* took over shop, with its memory\. The silence lasted \d/,
)
// The machine that lost power needs a moment until it may fail again.
for (let tries = 1; ; tries++, await setTimeout(1_000)) {
  const status = await mycelium(one, 'status')
  if (status.startsWith('verdict  All is well. Any one machine may fail.')) break
  assert(tries < 60, status)
}
assert.equal(knock(lan.laptop.prefix, address, 80), 'open')
assert.equal(knock(lan.laptop.prefix, address, ENGINE_PORT), 'ECONNREFUSED')
const guest = (await one.command('vm.show', { name: SHOP })).vm.address ?? ''
const ofGateway = ['nsenter', `--net=/proc/${one.pid}/ns/net`, '--']
assert.equal(knock(ofGateway, guest, ENGINE_PORT), 'ECONNREFUSED')

if (IS_LONG_FORM) assert.equal((await lan.deployShop(one, 2)).outcome, 'unchanged')
assert.match(await mycelium(other, 'logs', SHOP, 'db'), /Ready to accept connections/)
await assert.rejects(mycelium(other, 'exec', SHOP, 'web', 'sh', '-c', 'exit 7'), /ended with 7/)
const password = await mycelium(one, 'exec', SHOP, 'web', 'sh', '-c', 'printf %s $ADMIN_PASSWORD')
assert.match(password, /^\w{32}$/)
assert.match(await mycelium(other, 'audit', 'show'), /project-exec .* name=shop service=web\n/)
// The secret may be stored on the guests' disks, but nowhere else.
const kept = globSync(join(folder, 'node-?/**')).filter(
  (path) => !/[/](disks|images)[/]/.test(path),
)
assert(kept.some((path) => path.includes('raft')) && kept.some((path) => path.includes('audit')))
for (const path of [
  ...kept.filter((path) => statSync(path).isFile()),
  ...globSync('/proc/*/cmdline'),
]) {
  assert(!readOrNothing(path).includes(password), `${path} has the password`)
}

assert.equal((await conditions())['db'], 'healthy')

if (IS_LONG_FORM) {
  assert.match(
    await mycelium(other, 'drill', 'failover', SHOP),
    /ok: a client waited .*, its connection survived.*\nResponding as before: http:.*redis:/,
  )
  await mycelium(one, 'stop', SHOP, 'web')
  assert.deepEqual(await conditions(), { db: 'healthy', web: 'stopped' })
  await runKeyCases()
  note("the README's first container replaces the services")
  await runFirstContainer(lan, address, folder)
  assert.equal(knock(lan.laptop.prefix, address, 80), 'ECONNREFUSED')
}

await assert.rejects(mycelium(one, 'rm', SHOP), /with 4: .*--volumes/)
await mycelium(other, 'rm', SHOP, '--volumes')
assert.deepEqual(await conditions(), {})
assert.deepEqual((await one.command('vm.list', {})).vms, [])
assert.deepEqual((await one.command('house.list', {})).vms, [])
note('all held')
// A daemon that is killed reports no coverage.
await Promise.all(lan.nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)

async function runKeyCases(): Promise<void> {
  const keys = join(folder, 'keys')
  await writeKeyCases(keys)
  const { archivePath } = await prepareContainerArchive('busybox')
  const line = ['deploy', keys, '--name', SHOP, '--archive', archivePath, '-o', 'json']
  assert.equal((JSON.parse(await mycelium(one, ...line)) as Deployed).outcome, 'changed')
  const seen = await observeKeyCases(async (service, command) => ({
    stdout: await mycelium(other, 'exec', SHOP, service, ...command),
  }))
  assert.deepEqual(seen, KEY_OBSERVATIONS)
  assert.equal(knock(lan.laptop.prefix, address, 18_080), 'open')
}

/** Reads a file that may have vanished, because processes exit and logs are replaced. */
function readOrNothing(path: string): Buffer {
  try {
    return readFileSync(path)
  } catch {
    return Buffer.alloc(0)
  }
}
