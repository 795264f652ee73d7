/**
 * usage: app-stores.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Deploys a template of each app store from a registry in the LAN. All are one project, so that
 * only one guest boots. A laptop must get each one's page.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { type Deployed, House } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { pushArchive } from '../push-archive.ts'
import { STORE_TEMPLATES } from '../store-templates.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const NAME = 'store'
const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)

const GET = `process.stdout.write(await (await fetch(process.argv[1])).text())`

const house = await House.form({ folder, signal: new AbortController().signal, note }, 3)
const [one] = house.nodes
// This process cannot reach the LAN, so it fills the registry through a local one.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
const { archivePath } = await prepareContainerArchive('busybox')
await pushArchive(archivePath, new URL(`http://${own.host}/v2/busybox/`))
const { prefix, address: laptop } = house.laptop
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
  client: { readonly script: string; readonly port: number },
  page: (host: string) => RegExp,
): Promise<void> {
  const { vms } = await one.command('house.list', {})
  const { address, host = '' } = vms.find(({ vm }) => vm === NAME) ?? assert.fail('no address')
  const url = `http://${address}:${client.port}/`
  const [program = '', ...args] = [...prefix, process.execPath, '-e', client.script, url]
  await house.formation.wait(async () => {
    const asking = promisify(execFile)(program, args)
    const said = await asking.then(({ stdout }) => stdout, String)
    return page(host).test(said) ? undefined : said.slice(0, 4_000)
  }, `the page at ${url}`)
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
assert.equal(failures.join('\n'), '')
await Promise.all(house.nodes.map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
