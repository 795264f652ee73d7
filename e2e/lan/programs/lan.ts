/**
 * usage: lan.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests a LAN of four machines: two gateways, the host of a Redis, and a client that has no route.
 * It prints its steps, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { CliProcess, createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(560_000)
const ADDRESS = '10.203.0.5'
/** Several leases of the virtual IP, and less than that of the VM, which has no standby. */
const NO_MAJORITY_MS = 15_000
const WITHOUT_RIGHTS = ['setpriv', '--bounding-set=-net_admin,-net_raw', '--']

const [one, two, three, laptop] = (await createWire(4, signal)).places
assert(one && two && three && laptop?.signalAll, 'there are no network namespaces')
type Place = typeof one

const gatewayAt = (place: Place, number: number): DrillNode => {
  const args = ['--no-vms', '--gateway', `10.77.0.${number}/24`]
  return new DrillNode({ name: `gateway-${number}`, place, folder, signal, args })
}
const host = new DrillNode({ name: 'host', place: three, folder, signal })
const gateways = [gatewayAt(one, 101), gatewayAt(two, 102)] as const
const formation = new Formation(
  { signal, progress: console.log },
  { nodes: [host, ...gateways], slack: 3 },
)

async function mycelium(line: string): Promise<string> {
  const at = ['--data-dir', join(folder, host.name), '--config-dir', join(folder, 'none')]
  const said = await new CliProcess({ prefix: [], args: [...line.split(' '), ...at] }).result(
    signal,
  )
  if (!line.endsWith('json')) console.log(`$ mycelium ${line}\n${said}`)
  return said
}

function ip({ prefix: [program = '', ...args] }: Place, line: string): string {
  return execFileSync(program, [...args, 'ip', ...line.split(' ')], { encoding: 'utf8' })
}

function client({ prefix: [program = '', ...prefix] }: Place, ...args: string[]) {
  const line = [
    ...prefix,
    process.execPath,
    join(import.meta.dirname, '../../support/programs/lan-client.ts'),
    ...args,
  ]
  const child = spawn(program, line, { stdio: ['pipe', 'pipe', 'inherit'], signal })
  const exited = once(child, 'exit')
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const next = async (): Promise<string> => String((await lines.next()).value)
  const ask = (command: string): Promise<string> => {
    child.stdin.write(`${command}\r\n`)
    return next()
  }
  const end = async (): Promise<void> => {
    child.kill()
    await exited
  }
  return { next, ask, end }
}

async function answerAt(place: Place, ...args: string[]): Promise<string> {
  const { ask, end } = client(place, ...args)
  return await ask('PING').finally(end)
}

async function untilAnswer(wanted: string, place: Place, ...args: string[]): Promise<void> {
  await formation.wait(async () => {
    const answer = await answerAt(place, ...args)
    return answer === wanted ? undefined : answer
  }, args.join(' '))
}

/** Returns the gateway that holds the virtual IP, once the other one can take over. */
async function holder(): Promise<DrillNode> {
  await formation.waitVoters()
  let found: DrillNode | undefined
  await formation.wait(async () => {
    const [vm] = (await host.command('house.list', {})).vms
    found = gateways.find(({ id }) => id === vm?.holder)
    return found && vm?.standbys.length === 1 ? undefined : JSON.stringify(vm)
  }, 'a gateway that can take over')
  return found ?? assert.fail('no gateway holds the address')
}

await formation.form()
await host.command('vm.create', {
  ...{ name: 'cache', image: 'redis', memoryMebibytes: 128, backups: 0, ttlMs: 60_000 },
  ...{ ports: [{ own: 6_379, guest: 6_379 }], privatePorts: [2_376] },
})
await untilAnswer('+PONG', one, 'tcp', '10.77.0.1', '6379')
await host.command('vm.change', { name: 'cache', ports: [{ own: 9_999, guest: 9_999 }] })
await untilAnswer('ECONNREFUSED', one, 'tcp', '10.77.0.1', '6379')
await assert.rejects(
  host.command('house.publish', { vm: 'cache', ports: ['2370-2379'] }),
  /2376 of cache is private/,
)
const setUp = (): string[] => [one, two].map((at) => ip(at, '-4 address') + ip(at, 'route'))
const before = setUp()

await assert.rejects(mycelium('lan publish cache -p 6379'), /with 2: .*no addresses are reserved/)
await mycelium('lan range 10.99.0.4-9')
await assert.rejects(mycelium('lan publish cache -p 6379'), /no gateway of cache is on a LAN/)
// The first address of this range is already taken by the laptop.
await mycelium('lan range 10.203.0.4-9')
const said = await mycelium('lan publish cache -p 7000:6379 -p 7001:6379 -p 127.0.0.1:7002:6379')
assert.match(said, /redis:\/\/10.203.0.5:7001\n +redis:\/\/cache.drill.local:7001\n$/)
for (const place of [laptop, one, two]) await untilAnswer('+PONG', place, 'tcp', ADDRESS, '7000')
assert.equal(await answerAt(laptop, 'name', 'cache.drill.local', laptop.address), ADDRESS)
assert.equal(await answerAt(one, 'tcp', '127.0.0.1', '7002'), '+PONG')
assert.equal(await answerAt(laptop, 'tcp', ADDRESS, '6379'), 'ECONNREFUSED')
assert.equal(await answerAt(laptop, 'tcp', ADDRESS, '7002'), 'ECONNREFUSED')
assert.equal(await answerAt(laptop, 'tcp', one.address, '7002'), 'ECONNREFUSED')
assert.deepEqual(setUp(), before)
assert((await mycelium('lan -o json')).includes(ADDRESS))

const writer = client(laptop, 'tcp', ADDRESS, '7000')
assert.equal(await writer.ask('INCR n'), ':1')
// Outbound connections work although no machine forwards or masquerades.
const server = client(laptop, 'server')
assert.equal(await writer.ask(`REPLICAOF ${laptop.address} ${await server.next()}`), '+OK')
assert([one.address, two.address].includes(await server.next()))
assert.equal(await writer.ask('REPLICAOF NO ONE'), '+OK')
// This client stays silent, so a later gateway has not seen it when the guest responds.
const waiter = client(laptop, 'tcp', ADDRESS, '7001')
assert.equal(await waiter.ask('PING\r\nBLPOP news 0'), '+PONG')

const drained = await holder()
await assert.rejects(mycelium(`drain ${host.id}`), /cache stops.*--accept guest/)
await mycelium(`drain ${drained.id}`)
assert.notEqual((await host.command('house.list', {})).vms[0]?.holder ?? drained.id, drained.id)
assert.equal(await writer.ask('PING'), '+PONG')
await mycelium(`resume ${drained.id}`)

const FAULTS: Readonly<Record<string, (node: DrillNode, isOn: boolean) => unknown>> = {
  frozen: (node, isOn) => node.freeze(isOn),
  'cut off': (node, isOn) => node.setConnected(!isOn),
  killed: (node, isOn) => (isOn ? node.failMachine() : node.up()),
  unplugged: (node, isOn) => (isOn ? node.pullPlug() : node.restorePower()),
}
const faults = Object.entries(FAULTS).slice(0, IS_LONG_FORM ? undefined : 2)
for (const [index, [name, inflict]] of faults.entries()) {
  const node = await holder()
  await inflict(node, true)
  const startedAt = performance.now()
  assert.equal(await writer.ask('INCR n'), `:${index + 2}`)
  console.log(`${node.name} ${name}: waited ${Math.round(performance.now() - startedAt)} ms`)
  assert.equal(await answerAt(laptop, 'name', 'cache-drill.local', laptop.address), ADDRESS)
  await inflict(node, false)
}
if (IS_LONG_FORM) {
  const node = await holder()
  const majority = [host, ...gateways].filter((other) => other !== node)
  for (const other of majority) other.freeze(true)
  for (const until = performance.now() + NO_MAJORITY_MS; performance.now() < until;)
    assert.equal(await writer.ask('PING'), '+PONG')
  assert.equal(await answerAt(laptop, 'name', 'cache-drill.local', laptop.address), ADDRESS)
  console.log(`${node.name} answered without a majority`)
  for (const other of majority) other.freeze(false)
}
await (await holder()).stopDaemon()
assert.equal(await writer.ask('LPUSH news it'), ':1')
assert.equal(await waiter.next(), '*2')

for (const gateway of gateways) await gateway.stopDaemon()
const unprivileged = gatewayAt({ ...one, prefix: [...one.prefix, ...WITHOUT_RIGHTS] }, 101)
unprivileged.up()
await untilAnswer(one.address, laptop, 'name', 'cache.drill.local', laptop.address)
await untilAnswer('+PONG', laptop, 'tcp', one.address, '7000')
const kept = client(laptop, 'tcp', one.address, '7000')
assert.equal(await kept.ask('PING'), '+PONG')
const lesser = await mycelium('lan publish cache -p 7000:6379 -p 53/udp -p 8080:80')
assert.match(lesser, /does not run as root.*UDP needs root.*redis:\/\/10.203.0.1:7000/s)
assert.equal(await kept.ask('PING'), '+PONG')
await mycelium('lan unpublish cache')
await untilAnswer('ECONNREFUSED', laptop, 'tcp', one.address, '7000')
await mycelium('lan range none')
// A daemon that is killed reports no coverage.
await Promise.all([host, unprivileged].map((node) => node.stopDaemon()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
