/** Runs the relay between a pseudo-terminal and the guest's real program, on this machine. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readlinkSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock, pause } from '@mycelium/interface/system'
import { runCompiler } from '@mycelium/test-support/compiler'
import { openPseudoTerminal } from '@mycelium/test-support/pseudo-terminal'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { openDevice, setLine } from '../../../src/component/serial/device.ts'
import { type RelayDeps, SerialRelay } from '../../../src/component/serial/relay.ts'
import { ManualClock } from '../../manual-clock.ts'

vi.setConfig({ testTimeout: 180_000 })
const PATIENCE = { timeout: 120_000, interval: 20 }
const folder = mkdtempSync(join(tmpdir(), 'serial-'))
const program = join(folder, 'serial')
const source = join(import.meta.dirname, '../../../../images/guest/serial.c')

const compile = (...args: string[]) =>
  runCompiler('gcc', ['-Wall', '-Wextra', '-Werror', ...args, source])

beforeAll(() => compile('-o', program))
afterAll(() => rmSync(folder, { recursive: true }))

const numbered = (from: number, count: number): string =>
  Array.from({ length: count }, (_, index) => `${from + index} \x00\x03\x11\r\xff\n`).join('')

/** Starts the guest's side, with a program that has its port open. */
async function boot() {
  const ports = mkdtempSync(join(folder, 'ports-'))
  const server = spawn(program, ['serve', ports], { stdio: 'inherit' })
  await vi.waitUntil(() => existsSync(join(ports, '3')), PATIENCE)
  const path = join(ports, '1')
  const port = await openDevice(path)
  const guest = { path, port, received: '', stop: () => void (port.destroy(), server.kill()) }
  port.setEncoding('latin1').on('data', (text: string) => (guest.received += text))
  onTestFinished(guest.stop)
  return guest
}

/** @param cutAfter - for each connection in turn, after how many bytes from the guest it is lost */
function relayOf(
  device: string,
  socket: () => string,
  cutAfter: number[] = [],
  clock = createSystemClock(),
) {
  let child: ChildProcess | undefined
  const connect: RelayDeps['connect'] = async (work, signal) => {
    const own = spawn(program, ['connect', socket()], { signal, killSignal: 'SIGKILL' })
    own.on('error', () => {})
    own.stdin.on('error', () => {})
    child = own
    async function* output(left = Infinity) {
      for await (const bytes of own.stdout as AsyncIterable<Buffer>) {
        yield bytes.subarray(0, left)
        if ((left -= bytes.length) <= 0) return
      }
    }
    const write = (bytes: Uint8Array): void => void own.stdin.write(bytes)
    await work({ write, output: output(cutAfter.shift()) }).finally(() => own.kill())
  }
  let hasFailed = false
  const relay = new SerialRelay({ clock, connect, isPeerSilent: async () => hasFailed }, device)
  const end = new AbortController()
  const done = relay.run(end.signal)
  const stop = (): Promise<void> => (end.abort(), done)
  onTestFinished(stop)
  return { relay, stop, failGateway: () => (child?.kill('SIGSTOP'), (hasFailed = true)) }
}

it('carries all bytes once in both directions, although connections are cut', async () => {
  using device = await openPseudoTerminal()
  const guest = await boot()
  const cuts = [30_000, 10, 1_001, 50_000]
  const [up, down] = [numbered(0, 20_000), numbered(1e6, 20_000)]
  guest.port.write('early')
  relayOf(device.path, () => `${guest.path}.sock`, cuts)
  await vi.waitUntil(() => device.received() === 'early', PATIENCE)
  device.send(up)
  guest.port.write(down, 'latin1')
  await vi.waitUntil(() => guest.received.length >= up.length, PATIENCE)
  await vi.waitUntil(() => device.received().length >= down.length + 5, PATIENCE)
  expect([guest.received === up, device.received() === `early${down}`]).toEqual([true, true])
  expect(cuts).toEqual([])
})

it('sets the line before it writes, and goes on with a new daemon or a new guest', async () => {
  using device = await openPseudoTerminal()
  let guest = await boot()
  const greet = async (text: string): Promise<void> => {
    guest.port.write(text)
    await vi.waitUntil(() => device.received().endsWith(text), PATIENCE)
    device.send(text)
    await vi.waitUntil(() => guest.received.endsWith(text), PATIENCE)
  }
  const first = relayOf(device.path, () => `${guest.path}.sock`)
  await greet('a')
  execFileSync('stty', ['-F', guest.path, '115200', 'crtscts'])
  await greet('b')
  expect(String(execFileSync('stty', ['-F', device.path, '-a']))).toMatch(/115200[^]* crtscts/)
  await first.stop()
  relayOf(device.path, () => `${guest.path}.sock`)
  await greet('c')
  expect(guest.received).toBe('abc')
  guest.stop()
  guest = await boot()
  await greet('d')
  expect([device.received(), guest.received]).toEqual(['abcd', 'd'])
})

it('replaces a connection that has died unnoticed', async () => {
  using device = await openPseudoTerminal()
  const guest = await boot()
  const { failGateway } = relayOf(device.path, () => `${guest.path}.sock`)
  guest.port.write('a')
  await vi.waitUntil(() => device.received(), PATIENCE)
  failGateway()
  device.send('b')
  guest.port.write('c')
  await vi.waitUntil(() => guest.received && device.received().length > 1, PATIENCE)
  expect([guest.received, device.received()]).toEqual(['b', 'ac'])
})

it('says why a device does not work', async () => {
  const problemOf = (path: string): Promise<string> => {
    const { relay } = relayOf(path, () => '')
    return vi.waitUntil(() => relay.problem?.message, PATIENCE) as Promise<string>
  }
  expect(await problemOf(join(folder, 'none'))).toContain('no such file')
  expect(await problemOf('/dev/null')).toBe('/dev/null is no serial device')

  const device = await openPseudoTerminal()
  const guest = await boot()
  const { relay } = relayOf(device.path, () => `${guest.path}.sock`)
  guest.port.write('a')
  await vi.waitUntil(() => device.received(), PATIENCE)
  expect(relay.problem).toBeUndefined()
  device[Symbol.dispose]()
  await vi.waitUntil(() => relay.problem, PATIENCE)
})

/** Returns the 32 bits at an offset of what an ioctl says about a terminal. */
function ask(path: string, request: number, offset: number): number {
  const script = `sysopen(T, $ARGV[0], 04402) or die; $_ = "\\0" x 44;
    ioctl(T, ${request}, $_) or die; print unpack("x${offset} L", $_)`
  return Number(execFileSync('perl', ['-e', script, path]))
}
const speedOf = (path: string): number => ask(path, 0x802c542a, 40)
const unreadOf = (path: string): number => ask(path, 0x541b, 0)
const LINE = { baud: 9_600, hasTwoStopBits: true, hasFlowControl: false }

it.each([250_000, 74_880])(
  'sets the speed %d with its flags, and a usual one again',
  async (baud) => {
    using device = await openPseudoTerminal()
    await setLine(device.path, { ...LINE, baud })
    expect(speedOf(device.path)).toBe(baud)
    expect(String(execFileSync('stty', ['-F', device.path, '-a']))).toContain(' cstopb')
    await setLine(device.path, LINE)
    expect(speedOf(device.path)).toBe(9_600)
  },
)

it('opens and sets up a device whose output never leaves', async () => {
  using device = await openPseudoTerminal()
  // A pseudo-terminal has no queue of output, so this stty fails where the real one would wait.
  const real = String(execFileSync('which', ['stty'])).trim()
  const script = `#!/bin/sh\ncase "$*" in *-drain*) exec ${real} "$@" ;; esac\nexit 1\n`
  writeFileSync(join(folder, 'stty'), script, { mode: 0o755 })
  vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`)
  onTestFinished(() => void vi.unstubAllEnvs())
  const stream = await openDevice(device.path)
  onTestFinished(() => void stream.destroy())
  await setLine(device.path, LINE)
  expect(String(execFileSync(real, ['-F', device.path, '-a']))).toContain(' cstopb')
})

it('does not make the last close of a device on the main thread', async () => {
  using device = await openPseudoTerminal()
  const isOpen = (): boolean =>
    readdirSync('/proc/self/fd').some((fd) => {
      const link = `/proc/self/fd/${fd}`
      return existsSync(link) && readlinkSync(link) === device.path
    })
  const stream = await openDevice(device.path)
  await setLine(device.path, { ...LINE, hasFlowControl: true })
  await once(stream.destroy(), 'close')
  expect(isOpen()).toBe(true)
  await vi.waitUntil(() => !isOpen(), PATIENCE)
  expect(String(execFileSync('stty', ['-F', device.path, '-a']))).toContain('-crtscts')
})

it('drops input that no program in the guest reads', async () => {
  const [impatient, ports] = [join(folder, 'impatient'), mkdtempSync(join(folder, 'ports-'))]
  await compile('-DUNREAD_MS_MAX=0', '-o', impatient)
  const server = spawn(impatient, ['serve', ports], { stdio: 'inherit' })
  onTestFinished(() => void server.kill())
  await vi.waitUntil(() => existsSync(join(ports, '3')), PATIENCE)
  using device = await openPseudoTerminal()
  const [port, clock] = [join(ports, '0'), new ManualClock()]
  relayOf(device.path, () => `${port}.sock`, [], clock)
  writeFileSync(port, 'a')
  await vi.waitUntil(() => device.received(), PATIENCE)
  device.send('old')
  await vi.waitUntil(() => unreadOf(port) > 0, PATIENCE)
  await vi.waitUntil(() => (clock.advance(1_000), unreadOf(port) === 0), PATIENCE)
})

it('connects again within 6.5 s if the guest and another machine fall silent', async () => {
  using device = await openPseudoTerminal()
  const [clock, end] = [new ManualClock(), new AbortController()]
  const connectedAt: number[] = []
  let writeCount = 0
  const connect: RelayDeps['connect'] = async (work, signal) => {
    connectedAt.push(clock.now())
    async function* output() {
      yield Uint8Array.of(1, 0, 16, ...new Uint8Array(16))
      if (!signal.aborted) await once(signal, 'abort')
    }
    await work({ write: () => void writeCount++, output: output() })
  }
  // The fabric gives a peer this long to answer.
  const isPeerSilent = () => pause(1_500, end.signal, clock).then(() => true)
  const relay = new SerialRelay({ clock, connect, isPeerSilent }, device.path)
  const done = relay.run(end.signal)
  onTestFinished(() => (end.abort(), done))
  await vi.waitUntil(() => writeCount === 2, PATIENCE)
  device.send('a')
  await vi.waitUntil(() => writeCount === 3, PATIENCE)
  await vi.waitUntil(() => connectedAt.length > 1 || clock.skipToNextTimer(), PATIENCE)
  expect(connectedAt[1]).toBeLessThanOrEqual(6_500)
})
