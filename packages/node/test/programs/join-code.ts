/**
 * usage: join-code.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Joins a second machine by a code over real multicast, and then gives both new addresses.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { CliProcess, createWire } from '@mycelium/drills/testing'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(280_000)

const [one, two] = (await createWire(2, signal)).places
assert(one?.signalAll && two, 'there are no network namespaces')
type Place = typeof one

function start({ prefix, address }: Place, line: string): CliProcess {
  const at = ['--data-dir', join(folder, address), '--config-dir', join(folder, 'none')]
  return new CliProcess({ prefix, args: [...line.split(' '), ...at] })
}

const mycelium = (place: Place, line: string): Promise<string> => start(place, line).result(signal)

await mycelium(one, 'init --name garden')
// A code is found although the setting `mdns` is off.
const issuer = start(one, 'up')
await mycelium(one, 'status --wait')
const code = (await mycelium(one, 'code create')).trim()
// The issuer answers in both of its subnets, but a typing error must cost only one try.
const mistyped = code.slice(0, -1) + (code.endsWith('7') ? '8' : '7')
await assert.rejects(mycelium(two, `join ${mistyped}`), /4 tries are left/)
assert.match(await mycelium(two, `join ${code}`), /garden/)
await issuer.stop()

for (const [index, { prefix }] of [one, two].entries()) {
  const [program = '', ...args] = [...prefix, 'ip', '-batch', '-']
  const input = `address flush dev eth0\naddress add 192.168.1.${index + 1}/24 dev eth0\n`
  execFileSync(program, args, { input })
}
const daemons = [one, two].map((place) => start(place, 'up --mdns'))
// The second node is ready only when it has met the first.
await mycelium(two, 'status --wait')
assert.equal((await mycelium(two, 'nodes -o json')).match(/"connected"/g)?.length, 2)
// A daemon that is killed reports no coverage.
await Promise.all(daemons.map((daemon) => daemon.stop()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
