/**
 * usage: rented-servers.ts BUNDLE FOLDER short|long, as the first process of a PID namespace
 *
 * Runs two machines that have only public addresses, behind firewalls that admit only the
 * documented ports. No route leads out of their wire. The long form adds a VM.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { pathsOf } from '@mycelium/component/cli'
import { carryOut, CliProcess, createWire } from '@mycelium/drills/testing'

const [bundle = '', folder = '', form] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(880_000)

const [one, two] = (await createWire(2, signal)).places
assert(one?.signalAll && two, 'there are no network namespaces')
type Place = typeof one

const dataDirOf = ({ address }: Place): string => join(folder, address)
const at = (place: Place) => ({ paths: pathsOf({ dataDir: dataDirOf(place) }), signal })

function start(place: Place, line: string): CliProcess {
  const folders = ['--data-dir', dataDirOf(place), '--config-dir', join(folder, 'none')]
  return new CliProcess({ prefix: place.prefix, args: [...line.split(' '), ...folders] })
}

const mycelium = (place: Place, line: string): Promise<string> => start(place, line).result(signal)

function feed({ prefix }: Place, line: string, input: string): void {
  const [program = '', ...args] = [...prefix, ...line.split(' ')]
  execFileSync(program, args, { input })
}

/** Drops the new connections to all other TCP ports, as ufw does. */
function admit(place: Place, ports: string): void {
  const rules = ['ct state established', 'iif lo', 'meta l4proto icmpv6', `tcp dport { ${ports} }`]
  const lines = [
    'flush ruleset',
    'add table inet host',
    'add chain inet host input { type filter hook input priority 0; policy drop; }',
    ...rules.map((rule) => `add rule inet host input ${rule} accept`),
  ]
  feed(place, 'nft -f -', lines.join('\n'))
}

async function until(place: Place, line: string, isDone: (text: string) => boolean): Promise<void> {
  while (!isDone(await mycelium(place, line))) await setTimeout(1_000, undefined, { signal })
}

/** Returns the failed tests of the ports, as `HOST:PORT`. */
async function closedPorts(place: Place): Promise<string[]> {
  const { directions } = await carryOut('links.check', {}, at(place))
  const tested = ['listen', 'linksPort', 'volumePort', 'portRange', 'portRange']
  assert.deepEqual(
    directions.map(({ tests, failure }) => failure ?? tests.map(({ setting }) => setting)),
    [tested, tested],
  )
  const all = directions.flatMap(({ tests }) => tests)
  return all.flatMap(({ host, port, error }) => (error ? [`${host}:${port}`] : []))
}

const page = readFileSync(new URL('../../../docs/how-to/links.md', import.meta.url), 'utf8')
const documented = /\*\*TCP (.*), and UDP/.exec(page)?.[1]?.replace(' and', ',') ?? ''
// libp2p counts the ranges for documentation as private, so they would prove nothing.
for (const [index, place] of [one, two].entries()) {
  const added = [`11.22.33.${index + 1}/24 dev eth0`, `2a00:63::${index + 1}/64 dev eth0 nodad`]
  const lines = ['flush dev eth0', ...added.map((address) => `add ${address}`)]
  feed(place, 'ip -batch -', lines.map((line) => `address ${line}\n`).join(''))
  admit(place, documented)
}

// Each Compose project of Docker adds a private address. Peers take only 16 addresses of a node.
const bridges = Array.from({ length: 16 }, (_, index) => `172.${16 + index}.0.1`)
const bridgeLines = [
  'link add docker0 up type veth peer name container',
  'link set container up',
  ...bridges.map((address) => `address add ${address}/16 dev docker0`),
]
feed(one, 'ip -batch -', `${bridgeLines.join('\n')}\n`)

const vms = form === 'long' ? '' : ' --no-vms'
await mycelium(one, 'init --name garden')
const daemons = [start(one, `up --gateway 10.77.0.1/24${vms}`)]
await mycelium(one, 'status --wait --timeout 200')
writeFileSync(join(folder, 'token'), await mycelium(one, 'token create'))
await mycelium(two, `join --token-file ${join(folder, 'token')}`)
daemons.push(start(two, `up${vms}`))
await mycelium(two, 'status --wait --timeout 200')

const [program = '', ...args] = [...one.prefix, 'ip', 'address', 'show', 'mycelium0']
assert.match(execFileSync(program, args, { encoding: 'utf8' }), /10\.77\.0\.1/)
const { listening } = await carryOut('status', {}, at(one))
assert.deepEqual(
  new Set(listening.map((address) => address.split('/')[2])),
  new Set(['127.0.0.1', '::1', '11.22.33.1', '2a00:63::1', ...bridges]),
)
assert.deepEqual(await closedPorts(one), [])

// A firewall that changes later leaves the established connections alone.
admit(two, '7752, 7755, 17800-17900')
assert.deepEqual(await closedPorts(one), ['11.22.33.2:7756', '11.22.33.2:17999'])

if (form === 'long') {
  admit(two, '7750-7756')
  await mycelium(one, 'vm create cache --image redis --no-network')
  const named = /process of cache cannot connect to \S+ at 11\.22\.33\.2:17[89]\d\d/
  await until(one, 'status', (text) => named.test(text))
  assert.match(await mycelium(two, 'doctor'), /^warn +ports .* at 11\.22\.33\.2, port 17800 /m)
  admit(two, documented)
  await until(one, 'vm', (text) => text.includes('1 of 1'))
  await until(one, 'status', (text) => !text.includes('cannot connect'))
  assert.match(await mycelium(two, 'doctor'), /^ok +ports /m)
  await mycelium(one, 'vm stop cache')
}

// A daemon that is killed reports no coverage.
await Promise.all(daemons.map((daemon) => daemon.stop()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
