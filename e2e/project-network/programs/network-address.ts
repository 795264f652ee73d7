/**
 * usage: network-address.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Tests the network's address on a LAN of three full nodes and a laptop, which is also the DHCP
 * server. It prints its steps, and fails if a guarantee is violated.
 */
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { askCommand } from '@mycelium/component'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import type { NetworkAddress } from '@mycelium/lan'
import { startDnsmasq } from '@mycelium/test-support/dnsmasq'
import { IS_LONG_FORM, shortOrLong } from '@mycelium/test-support/long-form'

type Current = ReturnType<NetworkAddress['current']>

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(560_000)
const [STATIC, LEASED] = ['10.203.0.249', '10.203.0.100']
/** Like ufw, it drops invalid packets and connections to the ports, but accepts the loopback. */
const FIREWALL = `add table ip own; add chain ip own input { type filter hook input priority 0; };
  add rule ip own input iif lo accept; add rule ip own input ct state invalid drop;
  add rule ip own input tcp dport { 80, 443 } drop`

const { places } = await createWire(4, signal)
type Place = (typeof places)[number]
const [machines, laptop = assert.fail('no laptop')] = [places.slice(0, 3), places[3]]
assert(laptop.signalAll, 'there are no network namespaces')
mkdirSync(join(folder, 'no-config'))
const components = [join(import.meta.dirname, 'echo-component.ts')]
const config = { components, vms: IS_LONG_FORM }
writeFileSync(join(folder, 'no-config/config.yaml'), JSON.stringify(config))
const nodes = machines.map((place, at) => {
  const args = shortOrLong([], ['--gateway', `10.77.0.10${at}/24`])
  return new DrillNode({ name: `n${at}`, place, folder, signal, args })
})
const formation = new Formation({ signal, progress: console.log }, { nodes, slack: 1 })
let living = nodes
const anyNode = (): DrillNode => living[0] ?? assert.fail('no node runs')

function execute({ prefix: [program = '', ...args] }: Place, ...line: string[]): string {
  return execFileSync(program, [...args, ...line], { encoding: 'utf8' })
}

function start({ prefix: [program = '', ...prefix] }: Place, ...args: string[]) {
  const child = spawn(program, [...prefix, process.execPath, ...args], { signal })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const next = async (): Promise<string> => String((await lines.next()).value)
  const ask = (line: string): Promise<string> => {
    child.stdin.write(`${line}\n`)
    return next()
  }
  return { next, ask, exited: once(child, 'exit'), end: () => child.kill() }
}

const client = (place: Place, ...args: string[]) =>
  start(place, join(import.meta.dirname, '../../support/programs/lan-client.ts'), ...args)

async function firstLine(place: Place, ...args: string[]): Promise<string> {
  const { next, end, exited } = client(place, ...args)
  const line = await next().finally(end)
  await exited
  return line
}

async function run({ socket }: DrillNode, action = 'show'): Promise<Current> {
  return (await askCommand(socket, 'echo.run', { action }, { signal })) as Current
}

/** Waits until the running nodes agree on a status that fits. */
async function until(what: string, fits: (current: Current) => unknown): Promise<Current> {
  let all: Current[] = []
  const ms = await formation.wait(async () => {
    all = await Promise.all(living.map((node) => run(node).catch(() => ({ name: '' }))))
    const texts = new Set(all.map((one) => JSON.stringify(one)))
    return texts.size === 1 && all.every(fits) ? undefined : [...texts].join()
  }, what)
  console.log(`${what} after ${ms} ms`)
  return all[0] ?? assert.fail('no node runs')
}

/** Waits for a holder other than `former`, and connects to it. */
async function holderOf(wanted: string, former?: DrillNode): Promise<DrillNode> {
  const { holder } = await until(
    `${wanted} is held`,
    (one) => one.address === wanted && one.holder && one.holder !== former?.id,
  )
  assert.equal(await firstLine(laptop, 'tcp', wanted, '80'), `${holder} 80 ${laptop.address}`)
  return nodes.find(({ id }) => id === holder) ?? assert.fail('no holder')
}

const lacks = (why: RegExp) => until(String(why), ({ lack = '' }) => why.test(lack))
const setRange = (range: string) => anyNode().command('house.range', { range })
const setUp = (): string[] =>
  machines.map((at) => execute(at, 'sh', '-c', 'ip -4 address; ip route; ip rule'))

for (const at of machines) {
  execute(at, 'sh', '-c', 'echo 1 > /proc/sys/net/ipv4/conf/all/rp_filter')
  execute(at, 'nft', FIREWALL)
  await start(at, '-e', "net.createServer().listen(80, '0.0.0.0', console.log)").next()
}
const before = setUp()
const dnsmasq = await startDnsmasq({ prefix: laptop.prefix, folder, range: [LEASED, LEASED] })
await formation.gather()
await lacks(/no addresses .*\. To do: mycelium lan range/)
await assert.rejects(run(anyNode(), 'serve'), /ports must be/)

await setRange('10.203.0.240-249')
let holder = await holderOf(STATIC)
for (const at of machines)
  assert.equal(await firstLine(at, 'tcp', STATIC, '443'), `${holder.id} 443 ${at.address}`)
assert.equal(await firstLine(laptop, 'tcp', STATIC, '22'), 'ECONNREFUSED')
assert.equal(await firstLine(laptop, 'name', 'drill.local', laptop.address), STATIC)
assert.match(await holder.type(['lan']), /itself has 10.203.0.249 \(drill.local\)\n {2}through /)

console.log('tells a silent client when the holder gives up the address')
const silent = client(laptop, 'tcp', STATIC, '443')
await silent.next()
// Its connection outlasts a second user of the address, which comes and goes.
for (const action of ['add', 'remove', 'add', 'remove']) {
  await run(holder, action)
  const expected = action === 'add' ? `${holder.id} 22 ${laptop.address}` : 'ECONNREFUSED'
  await formation.wait(async () => {
    const line = await firstLine(laptop, 'tcp', STATIC, '22')
    return line === expected ? undefined : line
  }, `port 22 after "${action}"`)
}
const long = 'x'.repeat(shortOrLong(100_000, 20_000_000))
assert((await silent.ask(long)) === long)
await setRange('dhcp')
await silent.exited
holder = await holderOf(LEASED)

const failures = ['killDaemon', 'pullPlug', 'stopDaemon'] as const
for (const failure of failures.slice(0, shortOrLong(1, 3))) {
  await formation.waitVoters()
  console.log(failure)
  const open = client(laptop, 'tcp', LEASED, '443')
  await open.next()
  const failed = holder
  await failed[failure]()
  living = nodes.filter((node) => node !== failed)
  holder = await holderOf(LEASED, failed)
  if (failure === 'stopDaemon') await open.exited
  else assert.equal(await open.ask('hello'), 'ECONNRESET')
  const index = nodes.indexOf(failed)
  if (failure === 'killDaemon') assert.equal(setUp()[index], before[index])
  if (!IS_LONG_FORM) break
  await failed.restorePower()
  living = nodes
  holder = await holderOf(LEASED)
}

console.log('returns the address after all have stopped serving')
for (const node of living) await run(node, 'stop')
await until('no holder', (one) => one.address === LEASED && one.holder === undefined)
await run(anyNode(), 'release')
const returned = () => until('the release', (one) => !one.address && dnsmasq.leases().length === 0)
await returned()

if (IS_LONG_FORM) {
  console.log('leaves a drained node, and is returned while all serve')
  for (const node of living) await run(node, 'serve')
  await formation.waitVoters()
  holder = await holderOf(LEASED)
  await holder.type(['drain', holder.id])
  await holderOf(LEASED, holder)
  await holder.type(['resume', holder.id])
  await run(anyNode(), 'release')
  await returned()
  for (const action of ['stop', 'serve']) for (const node of living) await run(node, action)

  console.log('follows the range, and avoids other devices')
  await setRange('10.99.0.1-9')
  await lacks(/not on a LAN with that range/)
  await setRange('none')
  await lacks(/no addresses/)
  execute(laptop, 'ip', 'address', 'add', '10.203.0.250/32', 'dev', 'eth0')
  await setRange('10.203.0.249-250')
  await holderOf(STATIC)

  console.log('gives the only address to a VM, and takes it back')
  await setRange(STATIC)
  const vm = { name: 'cache', image: 'redis', memoryMebibytes: 128, backups: 0, ttlMs: 60_000 }
  await anyNode().command('vm.create', vm)
  const { address } = await anyNode().command('house.publish', { vm: 'cache', ports: ['80:6379'] })
  assert.equal(address, STATIC)
  await lacks(/VMs have all addresses/)
  await formation.wait(async () => {
    const { ask, end } = client(laptop, 'tcp', STATIC, '80')
    const answer = await ask('PING').finally(end)
    return answer === '+PONG' ? undefined : answer
  }, 'the VM')
  await anyNode().command('vm.stop', { name: 'cache' })
  await anyNode().command('vm.delete', { name: 'cache' })
  await holderOf(STATIC)
}
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
