/**
 * usage: app-stores.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Deploys a template of each app store, and then Adminer with PostgreSQL, from a registry in the
 * LAN. All are one project, so that only one guest boots. A laptop must get each one's page.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { type Deployed, DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { pushArchive } from '../../support/push-archive.ts'
import { STORE_TEMPLATES } from '../store-templates.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const NAME = 'store'
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

const GET = `process.stdout.write(await (await fetch(process.argv[1])).text())`
/** Logs in to Adminer, and prints the page of the table `notes`. */
const LOG_IN = `const [url, password] = process.argv.slice(1)
  const form = { driver: 'pgsql', server: 'db', username: 'postgres', password, db: 'postgres' }
  const cookies = new Map()
  async function ask(path, init) {
    const headers = { cookie: [...cookies.values()].join('; ') }
    const answer = await fetch(new URL(path, url), { ...init, headers, redirect: 'manual' })
    for (const one of answer.headers.getSetCookie())
      cookies.set(one.split('=')[0], one.split(';')[0])
    return await answer.text()
  }
  await ask('')
  const fields = Object.entries(form).map(([key, one]) => [\`auth[\${key}]\`, one])
  const body = new URLSearchParams(fields)
  await ask('', { method: 'POST', body })
  console.log(await ask('?pgsql=db&username=postgres&db=postgres&ns=public&select=notes'))`

/** A file as it is written for a host with Traefik: it has host paths, and no ports. */
const adminerFile = (registry: string): string => `services:
  web:
    image: ${registry}/adminer
    networks: [default, proxy]
    labels: {traefik.http.services.web.loadbalancer.server.port: 8080}
    depends_on: {db: {condition: service_healthy}}
  db:
    image: ${registry}/postgres
    user: "65534:65534"
    expose: [5432]
    environment: {POSTGRES_PASSWORD: "\${DB_PASSWORD}"}
    healthcheck: {test: [CMD, psql, -c, ""], interval: 1h, start_period: 10m, start_interval: 5s}
    volumes: [ROOT/database:/var/lib/postgresql, ../dump:/dump, /run/dbus:/run/dbus:ro]
networks: {proxy: {external: true}}`

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 3)
const [one, other] = lan.nodes
// This process cannot reach the LAN, so it fills the registry through a local one.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
for (const kind of ['busybox', 'postgres', 'adminer'] as const) {
  const { archivePath } = await prepareContainerArchive(kind)
  await pushArchive(archivePath, new URL(`http://${own.host}/v2/${kind}/`))
}
const { prefix, address: laptop } = lan.laptop
const registry = await startLocalRegistry({ prefix, address: laptop, directory: folder })

function write(place: string, files: Readonly<Record<string, string>>): string {
  const project = join(folder, place, 'project')
  for (const [path, text] of Object.entries(files)) {
    const filled = text.replaceAll('IMAGE', `${registry.host}/busybox`)
    mkdirSync(dirname(join(project, path)), { recursive: true })
    writeFileSync(join(project, path), filled.replaceAll(/\bROOT\b/g, folder))
  }
  return project
}

async function deploy(at: typeof one, ...words: string[]): Promise<Deployed> {
  const options = ['--name', NAME, '--plain-http', '--standbys', '0', '--cpus', '1', '-o', 'json']
  const deployed = JSON.parse(await at.type(['deploy', ...words, ...options])) as Deployed
  note(`${deployed.outcome}: ${deployed.changes.join('; ')}`)
  return deployed
}

/** Runs a script on the laptop with the URL of a port, until it prints what is expected. */
async function expectPage(
  client: { readonly script: string; readonly port: number; readonly password?: string },
  page: (host: string) => RegExp,
): Promise<void> {
  const { vms } = await one.command('house.list', {})
  const { address, host = '' } = vms.find(({ vm }) => vm === NAME) ?? assert.fail('no address')
  const url = `http://${address}:${client.port}/`
  const [program = '', ...args] = [...prefix, process.execPath, '-e', client.script, url]
  await lan.formation.wait(async () => {
    const asking = promisify(execFile)(program, [...args, client.password ?? ''])
    const said = await asking.then(({ stdout }) => stdout, String)
    return page(host).test(said) ? undefined : said.slice(0, 4_000)
  }, `the page at ${url}`)
}

async function runAdminer(): Promise<void> {
  const files = { 'compose.yaml': adminerFile(registry.host) }
  const sql = "create table notes as select 'moved in from a Docker host' as text"
  const project = write('adminer', { ...files, '../dump/notes.sql': sql })
  await assert.rejects(deploy(one, project), /with 2: .*dump has data here.*--import/s)
  await deploy(one, project, '--import', join(project, '../dump'))
  const inDb = (...words: string[]): Promise<string> => one.type(['exec', NAME, 'db', ...words])
  await inDb('psql', '-f', '/dump/notes.sql')
  const password = (await inDb('sh', '-c', 'echo $POSTGRES_PASSWORD')).trim()
  await expectPage({ script: LOG_IN, port: 8_080, password }, () => /moved in from a Docker host/)
  const { vms } = await one.command('house.list', {})
  assert.deepEqual(vms[0]?.ports, ['8080:8080/tcp'])
  // The data stays, from a directory that has the files and from another machine that does not.
  assert.equal((await deploy(one, project)).outcome, 'unchanged')
  assert.equal((await deploy(other, write('elsewhere', files))).outcome, 'unchanged')
  assert.equal(await inDb('cat', '/dump/notes.sql'), sql)
}

const failures: string[] = []
/** Goes on after a failure, since the boot is the most expensive step. */
async function attempt(name: string, step: () => Promise<void>): Promise<void> {
  try {
    await step()
    note(`${name} answers`)
  } catch (error) {
    const logs = await one.type(['logs', NAME, '--tail', '20']).catch(String)
    failures.push(`${name}: ${String(error)}\n${logs}`)
  }
}

for (const [name, { files, port, page }] of Object.entries(STORE_TEMPLATES)) {
  await attempt(name, async () => {
    await deploy(one, write(name, files))
    await expectPage({ script: GET, port }, (host) => new RegExp(`^${page.replace('HOST', host)}$`))
  })
}
await attempt('adminer', runAdminer)
assert.equal(failures.join('\n'), '')
await Promise.all(lan.nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
