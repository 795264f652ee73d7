/**
 * usage: tutorial.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Types the commands of docs/tutorials/first-deploy.md at the terminals of two machines, and
 * presses Enter at each question. A third host is the DHCP server, the registry and the client.
 * Only the join code, the mount point and the registry differ from the page. The data directories
 * are temporary ones, so no unit is offered and the nodes run in their terminals.
 *
 * Chromium then visits the web page of that network, which saves booting another guest.
 */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { createWire } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'
import { tourPage } from '../page-tour.ts'
import { pushArchive } from '../../support/push-archive.ts'
import { Terminal } from '../../../packages/node/test/terminal.ts'
import { JOIN_CODE, readTutorialPage } from '../../support/tutorial-page.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)

const [one, two, laptop] = (await createWire(3, new AbortController().signal)).places
assert(one && two && laptop?.signalAll, 'there are no network namespaces')
const { prefix: atLaptop, address } = laptop
const range = ['10.203.0.100', '10.203.0.109'] as const
const dnsmasq = await startDnsmasq({ prefix: atLaptop, folder, range })

// This process cannot reach the LAN, so it fills the registry through a local one.
execFileSync('ip', ['link', 'set', 'lo', 'up'])
const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory: folder })
const { archivePath } = await prepareContainerArchive('nginx')
await pushArchive(archivePath, new URL(`http://${own.host}/v2/nginx/`))
const inLan = { prefix: atLaptop, address, directory: folder }
const registry = await startLocalRegistry({ ...inLan, hasTls: true })

const project = join(folder, 'photos')
const { commands, composeFile } = readTutorialPage(registry.host)
for (const path of [project, join(folder, 'nas/garden')]) mkdirSync(path, { recursive: true })
writeFileSync(join(project, 'compose.yaml'), composeFile)

let code = ''
/** Types the next command of the page, and answers its questions. */
async function typeNext(questionCount: number, wrapper = ''): Promise<Terminal> {
  const { host = '', words = '' } = commands.shift() ?? {}
  const args = words.replace(JOIN_CODE, code).replace('/mnt/', `${folder}/`)
  const line = `hostname ${host}; exec ${wrapper} ${process.execPath} ${bundle} ${args}`
  const terminal = new Terminal(line, {
    prefix: [...((host === 'nuc-1' ? one : two)?.prefix ?? []), 'unshare', '--uts'],
    cwd: project,
    env: {
      MYCELIUM_DATA_DIR: join(folder, host),
      MYCELIUM_CONFIG_DIR: join(folder, 'none'),
      NODE_EXTRA_CA_CERTS: registry.certificatePath,
    },
  })
  process.on('exit', () => console.log(`${host} $ mycelium ${args}\n${terminal.shown}`))
  for (let count = 1; count <= questionCount; count++) {
    await terminal.until(new RegExp(`(?:\\[(?:Y/n\\]|garden\\]:) .*){${count}}`, 's'))
    terminal.type('\n')
  }
  return terminal
}

async function succeeded(terminal: Terminal): Promise<string> {
  assert.equal(await terminal.exited, 0)
  return terminal.shown
}

/** Fetches a page from the third host. It retries, since a started container may not listen yet. */
async function fetchPage(url: string): Promise<string> {
  const client = `for (let tries = 1; ; tries++) {
    try { console.log(await (await fetch(process.argv[1])).text()); break }
    catch (error) { if (tries === 300) throw error }
    await timers.promises.setTimeout(200)
  }`
  const [program = '', ...args] = [...atLaptop, process.execPath, '-e', client, url]
  return (await promisify(execFile)(program, args)).stdout
}

const first = await typeNext(3)
;[, code = ''] = await first.until(/mycelium join (\w{4}-\w{4}-\w{4}) |warning: |not ready yet/)
assert.match(first.shown, /^garden is up: 1 machine\./m)

const second = await typeNext(0)
await second.until(/^(?:in another terminal:\n.*\n|warning: )/m)
assert.match(second.shown, /^joined garden: 2 machines\..*third vote.*mycelium witness add/ms)

assert.match(await succeeded(await typeNext(0)), /2 voters and a witness.*\nnext: .*mycelium /)

// With one CPU for the command, the guest gets one too, which halves the emulated work.
const cpu = /^Cpus_allowed_list:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1]
const deployed = await succeeded(await typeNext(1, IS_LONG_FORM ? '' : `taskset -c ${cpu}`))
assert.match(deployed, new RegExp(`^next: .*mycelium ${commands[0]?.words} `, 'm'))
const [, pageUrl = '', pageCode = ''] = /page is at (\S+) .* code ([\w-]+)/.exec(first.shown) ?? []
const lease = dnsmasq.leases().find((one) => `https://${one.address}` !== pageUrl)
const url = `http://${lease?.address}:8080`
assert(deployed.includes(url), `the command does not name ${url}`)
assert.match(await fetchPage(url), /Welcome to nginx/)

assert.match(await succeeded(await typeNext(0)), /^ok: a client waited .*connection survived/m)
assert.match(await fetchPage(url), /Welcome to nginx/)
assert.equal(dnsmasq.leases().length, 2)

const busybox = await prepareContainerArchive('busybox')
await pushArchive(busybox.archivePath, new URL(`http://${own.host}/v2/busybox/`))
await tourPage({
  folder,
  laptop,
  machines: { 'nuc-1': one, 'nuc-2': two },
  url: pageUrl,
  code: pageCode,
  registry: (await startLocalRegistry(inLan)).host,
  fetchProject: () => fetchPage(url),
})
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
