/** A test LAN with small projects, for the programs that test a project's network. */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { type Deployed, type DrillNode, DrillLan } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { note } from './steps.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const SLACK = 10
const DNSMASQ = '/usr/sbin/dnsmasq'

export const lan: DrillLan = await DrillLan.form(
  { folder, signal: new AbortController().signal, note },
  SLACK,
)
export const DEVICE: string = join(import.meta.dirname, 'programs/lan-device.ts')

/** The page that every project serves. It takes many packets. */
const PAGE = randomBytes(300_000)
const sha256Of = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex')
export const PAGE_HASH: string = sha256Of(PAGE)
/** How often the file `long` repeats the page. It is longer than any TCP window. */
const LONG_PAGES = 30
/** The parts of a TXT record that fits into 1,500 bytes, but not into 1,400. */
export const LONG_TEXT: readonly string[] = ['a', 'b', 'c', 'd', 'e', 'f'].map((one) =>
  one.repeat(230),
)

/** Runs ip(8) commands on the two machines and the laptop. `N` stands for each one's number. */
export function configureAll(...lines: readonly string[]): void {
  const ofNodes = lan.nodes.map(({ pid }) => ['nsenter', `--net=/proc/${pid}/ns/net`, '--'])
  for (const [index, [program = '', ...args]] of [...ofNodes, lan.laptop.prefix].entries()) {
    const input = lines.join('\n').replaceAll('N', `${index + 101}`)
    execFileSync(program, [...args, 'ip', '-batch', '-'], { input })
  }
}

export async function onLaptop(...words: readonly string[]): Promise<string> {
  const [program = '', ...args] = [...lan.laptop.prefix, ...words]
  return (await promisify(execFile)(program, args)).stdout
}

/** Runs an action of programs/lan-device.ts on the laptop. */
export const device = (...words: readonly string[]): Promise<string> =>
  onLaptop(process.execPath, DEVICE, ...words)

/** Uploads random data to a project's port 9000, and checks the stored file. Returns MiB/s. */
export async function upload(address: string, mebibytes: number): Promise<number> {
  const printed = await device('upload', address, '9000', `${mebibytes}`)
  const { sha256, ms, reply } = JSON.parse(printed) as { sha256: string; ms: number; reply: string }
  assert.equal(reply, `stored\n${sha256}  -\n`)
  return mebibytes / (ms / 1_000)
}

/** Fetches a file from inside a project's container. The client waits for the server's FIN. */
export async function fetchInside(
  at: DrillNode,
  project: string,
  host: string,
  file: 'page' | 'long' = 'page',
): Promise<void> {
  const content = file === 'page' ? PAGE : Buffer.alloc(PAGE.length * LONG_PAGES, PAGE)
  const script = String.raw`printf 'GET /${file} HTTP/1.0\r\n\r\n'; tail -c $0`
  await talkInside(at, project, host, { script, content })
}

/** Adds the file `long` to those that a project serves. */
export async function addLongFile(at: DrillNode, project: string): Promise<void> {
  const pages = Array.from({ length: LONG_PAGES }, () => '/app/page')
  await at.type(['exec', project, 'app', 'sh', '-c', 'cat "$@" > /tmp/long', 'sh', ...pages])
}

/** Sends the page from inside a project's container to an echo server. */
export async function echoInside(at: DrillNode, project: string, host: string): Promise<void> {
  await talkInside(at, project, host, { script: 'cat /app/page & head -c $0', content: PAGE })
}

/** Runs a script on a connection, and checks that it has received `content`. */
async function talkInside(
  at: DrillNode,
  project: string,
  host: string,
  { script, content }: { readonly script: string; readonly content: Buffer },
): Promise<void> {
  const client = ['sh', '-c', `${script} | sha256sum >&3`, `${content.length}`]
  const bounded = ['sh', '-c', 'timeout 300 "$@" 3>&1', 'sh', 'nc', ...host.split(':'), '-e']
  const printed = await at.type(['exec', project, 'app', ...bounded, ...client])
  assert.equal(printed, `${sha256Of(content)}  -\n`, `${project} does not reach ${host}`)
}

/**
 * Writes a project whose container serves the page on port 80 and DNS on port 53, and stores what
 * it receives on port 9000.
 */
export function writeProject(name: string, ports: readonly string[]): void {
  const files = join(folder, name, 'app')
  mkdirSync(files, { recursive: true })
  const libraries = execFileSync('ldd', [DNSMASQ], { encoding: 'utf8' }).match(/\/\S+/g) ?? []
  for (const path of [DNSMASQ, ...libraries]) copyFileSync(path, join(files, basename(path)))
  writeFileSync(join(files, 'page'), PAGE)
  writeFileSync(
    join(files, 'store'),
    // The network's probes connect too, so each connection has a file of its own.
    'dd of=/data/$$ bs=1M 2> /dev/null && sync && echo stored && sha256sum < /data/$$; rm /data/$$',
  )
  writeFileSync(
    join(files, 'start'),
    `ln -s /app/page /tmp/page
    httpd -h /tmp
    /app/ld-* --library-path /app /app/dnsmasq --no-daemon --no-resolv --edns-packet-max=4096 \\
      --txt-record=short.test,hello --txt-record=long.test,${LONG_TEXT.join()} &
    exec nc -ll -p 9000 -e sh /app/store`,
  )
  const app = {
    image: 'mycelium-busybox:1',
    command: ['sh', '/app/start'],
    stop_signal: 'SIGKILL',
    volumes: ['./app:/app:ro', '/data'],
    ports,
  }
  writeFileSync(join(folder, name, 'compose.yaml'), JSON.stringify({ services: { app } }))
}

export async function deploy(at: DrillNode, name: string, ...options: string[]): Promise<Deployed> {
  const { archivePath } = await prepareContainerArchive('busybox')
  const line = ['deploy', join(folder, name), '--archive', archivePath, '--cpus', '1', ...options]
  const deployed = JSON.parse(await at.type([...line, '-o', 'json'])) as Deployed
  note(`${name}: ${deployed.outcome}; ${deployed.project.message}`)
  return deployed
}

/** Returns a project's LAN address and its `.local` names. */
export async function publicationOf(
  at: DrillNode,
  name: string,
): Promise<{ readonly address: string; readonly names: readonly string[] }> {
  const { address, names = [] } =
    (await at.command('house.list', {})).vms.find(({ vm }) => vm === name) ?? {}
  return { address: address ?? assert.fail(`${name} has no address`), names }
}
