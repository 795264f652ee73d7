/**
 * usage: serial-device.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A pseudo-terminal of the first machine sends numbered lines, and a container that is not root
 * returns them. Its guest moves to the first machine and back. The second machine then loses power,
 * while it is both the guest's host and the gateway through which the device is connected.
 */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DrillLan, type DrillNode } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { openPseudoTerminal } from '@mycelium/test-support/pseudo-terminal'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const SLACK = 10
const LINE_MS = 100
/** A relay that does not notice the loss of its gateway waits this long before it reconnects. */
const SILENCE_MS_MAX = 40_000

const note = (line: string): void => console.log(`${Math.round(process.uptime())} s: ${line}`)
const device = await openPseudoTerminal()
const prefixes = [['env', `MYCELIUM_SERIAL_DEVICES=${device.path}`], []]
const signal = new AbortController().signal
const lan = await DrillLan.form({ folder, signal, note, prefixes }, SLACK)
const [owner, other] = lan.nodes

async function mycelium(at: DrillNode, ...words: string[]): Promise<string> {
  const said = await at.type(words)
  note(`$ mycelium ${words.join(' ')}\n${said}`)
  return said
}

const untilReceived = (text: string, timeoutMs?: number): Promise<number> =>
  lan.formation.wait(
    async () => (device.received().includes(text) ? undefined : device.received().slice(-100)),
    `the device to receive ${text.trim()}`,
    timeoutMs && timeoutMs / SLACK,
  )

const { archivePath, tag } = await prepareContainerArchive('busybox')
const hub = {
  ...{ image: tag, user: 'nobody', stop_signal: 'SIGKILL' },
  devices: [`${device.path}:/dev/zigbee`],
  command: ['sh', '-c', 'httpd -p 8080; exec <>/dev/zigbee >&0; stty 115200; echo ready; exec cat'],
  ports: ['80:8080'],
}
mkdirSync(join(folder, 'hub'))
writeFileSync(join(folder, 'hub/compose.yaml'), JSON.stringify({ services: { hub } }))
const options = ['--archive', archivePath, '--memory', '512', '--cpus', '1', '--survive', 'memory']
// A guest boots faster without a standby.
const alone = ['--standbys', '0', '--prefer', other.id]
await mycelium(other, 'deploy', join(folder, 'hub'), '--yes', ...options, ...alone)
await untilReceived('ready\n')
const { traffic } = await owner.command('vm.show', { name: 'hub' })
assert.equal(traffic, undefined, "the device's machine is a gateway already, and needs no other")
await other.command('vm.protect', { name: 'hub', backups: 1 })
await lan.waitProtected('hub')
assert.match(await mycelium(other, 'ps'), /It has the serial device \/dev\/pts/)
assert.match(await mycelium(other, 'capacity'), /the project hub lacks its serial device/)
assert.match(await mycelium(other, 'overview').catch(String), /may fail, except/)

let [sent, count] = ['', 0]
const sending = setInterval(() => {
  const line = `line ${++count}\n`
  sent += line
  device.send(line)
}, LINE_MS)

async function goesOn(after: string): Promise<void> {
  await untilReceived(`line ${count + 20}\n`)
  note(`${count} lines after ${after}`)
}

await goesOn('the deploy')
do {
  const { runner } = await lan.waitProtected('hub')
  await owner.command('vm.migrate', { name: 'hub' })
  const hasMoved = async () => ((await lan.waitProtected('hub')).runner === runner ? '' : undefined)
  await lan.formation.wait(hasMoved, 'the move')
  await goesOn('a move')
} while ((await lan.waitProtected('hub')).runner !== other)
await other.pullPlug()
const pauseMs = await untilReceived(`line ${count + 1}\n`, SILENCE_MS_MAX)
note(`the device has paused for ${pauseMs} ms`)
await goesOn('a takeover')

clearInterval(sending)
await untilReceived(`line ${count}\n`)
assert.equal(device.received(), `ready\n${sent}`)
note(`all ${count} lines have returned once`)
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
