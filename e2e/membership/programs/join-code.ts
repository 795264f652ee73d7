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
const daemons = [start(one, 'up --mdns')]
await mycelium(one, 'status --wait')
const code = (await mycelium(one, 'code create')).trim()
assert.match(await mycelium(two, `join ${code}`), /garden/)

for (const [index, { prefix }] of [one, two].entries()) {
  const [program = '', ...args] = [...prefix, 'ip', '-batch', '-']
  const input = `address flush dev eth0\naddress add 192.168.1.${index + 1}/24 dev eth0\n`
  execFileSync(program, args, { input })
}
daemons.push(start(two, 'up --mdns'))
// The second node is ready only when it has met the first.
const status = await mycelium(two, 'status --wait --timeout 200 -o json')
assert.equal(status.match(/"state": ?"connected"/g)?.length, 2, status)
// A daemon that is killed reports no coverage.
await Promise.all(daemons.map((daemon) => daemon.stop()))
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
