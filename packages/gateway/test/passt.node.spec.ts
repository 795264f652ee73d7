import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { networkInterfaces, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/identity'
import type { Clock, Logger } from '@mycelium/interface'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  openPasst,
  type PasstGuest,
  type PasstSegment,
  probeAsGuest,
  withNames,
  withProxyArp,
} from '../src/index.ts'
import { failureOf } from '../src/core/dns-message.ts'
import { arpFrame, parseMac } from '../src/core/ethernet.ts'
import { ACK, segmentFrame, SYN } from '../src/core/tcp-segment.ts'
import { batch, packet } from './frames.ts'
import { MemorySegment } from './gateway-kit.ts'
import { read } from './packets.ts'

const OWN = { mac: '52:54:0a:4d:00:01', address: '10.77.0.1/24' }
const MAC = '52:54:0a:4d:00:02'
const PATIENCE = { timeout: 20_000, interval: 20 }

/** Builds the guest's ARP request for an address. */
const question = (wanted: string): Uint8Array =>
  arpFrame('request', { mac: MAC, address: '10.77.0.2' }, { address: wanted })

const { error } = spawnSync('passt', ['--version'], { stdio: 'ignore' })
const why = error ? ' (not tried: passt is not installed)' : ''

/** Returns a guest with one port, published on a host port that was just free. */
async function newGuest(): Promise<PasstGuest & { readonly own: number }> {
  const server = createServer().listen(0, '127.77.0.2')
  await once(server, 'listening')
  const { port: own } = server.address() as { readonly port: number }
  server.close()
  const ports = [{ own, guest: 80 }]
  return { mac: MAC, address: '10.77.0.2', reachedAt: '127.77.0.2', ports, own }
}

/** Returns the processes whose command line contains `text`. */
function pidsWith(text: string): readonly number[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return pids.filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes(text)
    } catch {
      return false // The process has exited.
    }
  })
}

interface Opened {
  readonly segment: PasstSegment
  readonly frames: Buffer[]
  /** The logged reasons why guests were unreachable, in order. */
  readonly whys: unknown[]
}

function open(clock: Clock = createSystemClock()): Opened {
  const whys: unknown[] = []
  const logger: Logger = {
    log: (_, __, fields) => whys.push((fields as { why?: string } | undefined)?.why),
  }
  const segment = openPasst({ clock, logger }, OWN)
  onTestFinished(() => segment.close())
  const frames: Buffer[] = []
  segment.receive(
    (bytes) => {
      const all = Buffer.from(bytes)
      for (let at = 0; at < all.length; at += 4 + all.readUInt32BE(at)) {
        frames.push(all.subarray(at + 4, at + 4 + all.readUInt32BE(at)))
      }
    },
    () => {},
  )
  return { segment, frames, whys }
}

/** Retries until a connection succeeds. It is closed when the test ends. */
function connected(port: number): Promise<Socket> {
  return vi.waitFor(async () => {
    const socket = connect(port, '127.77.0.2')
    socket.on('error', () => {}) // passt resets it if it exits before accepting.
    onTestFinished(() => void socket.destroy())
    await once(socket, 'connect')
    return socket
  }, PATIENCE)
}

const isArp = (frame: Buffer): boolean => frame.readUInt16BE(12) === 0x0806
const isTcp = (frame: Buffer): boolean => frame.readUInt16BE(12) === 0x0800 && frame[23] === 6

describe.skipIf(why !== '')(`rootless access to guests through passt${why}`, () => {
  it('forwards a port of this machine to a port of the guest', async () => {
    const { segment, frames } = open()
    const guest = await newGuest()
    segment.setGuests([guest])
    await connected(guest.own)
    await vi.waitFor(() => expect(frames.some(isTcp)).toBe(true), PATIENCE)
    const syn = frames.find(isTcp)
    expect([...(syn?.subarray(26, 34) ?? [])]).toEqual([10, 77, 0, 1, 10, 77, 0, 2])
    expect(syn?.readUInt16BE(36)).toBe(80)
    expect(segment.problemOf(MAC)).toBeUndefined()
  })

  it('answers only for the address of its gateway', async () => {
    const { segment, frames } = open()
    const guest = await newGuest()
    segment.setGuests([guest])
    await connected(guest.own)
    await vi.waitFor(() => {
      segment.send(question('10.77.0.9'))
      segment.send(question('10.77.0.1'))
      expect(frames.some(isArp)).toBe(true)
    }, PATIENCE)
    const answers = frames.filter(isArp)
    const senders = answers.map((frame) => [...frame.subarray(28, 32)].join('.'))
    expect(new Set(senders)).toEqual(new Set(['10.77.0.1']))
  })

  it('reports a port that another program uses, and forwards it once it is free', async () => {
    const { segment } = open()
    const guest = await newGuest()
    const other = createServer().listen(guest.own, '127.77.0.2')
    await once(other, 'listening')
    segment.setGuests([guest])
    const said = `127.77.0.2:${guest.own}: another program has this port`
    await vi.waitFor(() => expect(segment.problemOf(MAC)).toBe(said), PATIENCE)
    other.close()
    await vi.waitFor(() => expect(segment.problemOf(MAC)).toBeUndefined(), PATIENCE)
    await connected(guest.own)
  })

  it('restarts passt after it is killed, and stops with its guest', async () => {
    const { segment, whys } = open()
    const guest = await newGuest()
    segment.setGuests([guest])
    await connected(guest.own)
    const line = `${guest.own}:80`
    const [pid = 0] = pidsWith(line)
    expect(pid).toBeGreaterThan(1)
    process.kill(pid, 'SIGKILL')
    await vi.waitFor(() => expect(whys).toEqual(['its passt process has exited']), PATIENCE)
    await connected(guest.own)
    segment.setGuests([])
    await vi.waitFor(() => {
      expect(pidsWith(line)).toEqual([])
    }, PATIENCE)
  })

  it('restarts a passt that has stopped answering', async () => {
    const system = createSystemClock()
    let isFrozen = false
    // Only the probes are hurried. The killed passt needs the full delay to release its port.
    const speed = () => (isFrozen && whys.length === 0 ? 100 : 1)
    const { segment, whys } = open({
      ...system,
      schedule: (at, run) => system.schedule(system.now() + (at - system.now()) / speed(), run),
    })
    const guest = await newGuest()
    segment.setGuests([guest])
    await connected(guest.own)
    const [pid = 0] = pidsWith(`${guest.own}:80`)
    expect(pid).toBeGreaterThan(1)
    process.kill(pid, 'SIGSTOP')
    isFrozen = true
    await vi.waitFor(() => {
      segment.send(question('10.77.0.1'))
      expect(whys).toEqual(['its passt process has stopped answering'])
    }, PATIENCE)
    await vi.waitFor(() => expect(segment.problemOf(MAC)).toBeUndefined(), PATIENCE)
    expect(pidsWith(`${guest.own}:80`)).not.toContain(pid)
    await connected(guest.own)
  })

  it('keeps passt working when a repeated SYN arrives together with the first', async () => {
    const { segment, frames, whys } = open()
    const guest = await newGuest()
    segment.setGuests([guest])
    const client = await connected(guest.own)
    client.write('hello')
    await vi.waitFor(() => expect(frames.some(isTcp)).toBe(true), PATIENCE)
    const { from, to, frame, bodyAt } = read(frames.find(isTcp))
    const ack = (Buffer.from(frame).readUInt32BE(bodyAt + 4) + 1) >>> 0
    const fields = { flags: SYN | ACK, sequence: 1, ack, window: 1_000 }
    const answer = segmentFrame({ from: to, to: from }, fields)
    answer.set([...parseMac(OWN.mac), ...parseMac(MAC)])
    segment.send(batch(answer, answer))
    await vi.waitFor(() => expect(frames.some((one) => one.includes('hello'))).toBe(true), PATIENCE)

    frames.length = 0
    segment.send(question('10.77.0.1'))
    await vi.waitFor(() => expect(frames.some(isArp)).toBe(true), PATIENCE)
    expect(whys).toEqual([])
  })

  it('gives passt no frames addressed to this machine or to another MAC address', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'passt-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    writeFileSync(join(folder, 'passt'), '#!/bin/sh\nexec cat <&3 >&3\n', { mode: 0o755 })
    vi.stubEnv('PATH', `${folder}:${process.env['PATH']}`)
    onTestFinished(() => void vi.unstubAllEnvs())
    const { segment, frames } = open()
    segment.setGuests([{ ...(await newGuest()), ports: [] }])
    const own = Object.values(networkInterfaces()).flatMap((all = []) => all)
    const local = own.filter(({ family }) => family === 'IPv4').map(({ address }) => address)
    const frameTo = (address: string, to = OWN.mac): Uint8Array => {
      const frame = packet({ to, from: { mac: MAC, address: '10.77.0.2' } })
      frame.set(address.split('.').map(Number), 30)
      return frame
    }
    const targetOf = (frame: Buffer): string => frame.subarray(30, 34).join('.')
    const forbidden = [...local, '127.0.0.1', '127.9.9.9', '0.0.0.0', '169.254.169.254']
    await vi.waitFor(() => {
      segment.send(batch(...forbidden.map((address) => frameTo(address))))
      segment.send(batch(frameTo('192.0.2.98', '52:54:0a:4d:00:77'), frameTo('192.0.2.99')))
      expect(frames.map(targetOf)).toContain('192.0.2.99')
    }, PATIENCE)
    const packets = frames.filter((frame) => frame.readUInt16BE(12) === 0x0800)
    expect(new Set(packets.map(targetOf))).toEqual(new Set(['192.0.2.99']))
  })

  it('refuses an invalid address', () => {
    const { segment } = open()
    expect(() =>
      segment.setGuests([{ mac: 'a', address: '10.77.0.2', reachedAt: '127.0.0.1', ports: [] }]),
    ).toThrow(RangeError)
  })
})

describe.skipIf(why !== '')(`a probe as a guest${why}`, () => {
  const init = { guest: { mac: MAC, address: '10.77.0.2' }, router: '10.77.0.1' }

  it('passes the name service and passt, or names the step that fails', async () => {
    const passt = openPasst({}, OWN)
    onTestFinished(() => passt.close())
    const plain = withProxyArp(passt, OWN.mac)
    const answerLocally = (query: Uint8Array) => failureOf(query)
    const serving = withNames(plain, { ...OWN, address: init.router, answerLocally })
    expect(await probeAsGuest({ segment: serving, passt }, init)).toBeUndefined()

    // This gateway answers only ARP.
    const system = createSystemClock()
    const clock: Clock = {
      ...system,
      now: () => system.now() * 10,
      schedule: (at, run) => system.schedule(at / 10, run),
    }
    const segment = withProxyArp(new MemorySegment(), OWN.mac)
    const failed = probeAsGuest({ segment, passt, clock }, init)
    segment.standInFor([init.router])
    expect(await failed).toEqual({ step: 'dns' })
  })
})
