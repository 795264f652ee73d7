import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import type { Clock, Logger } from '@mycelium/interface'
import { batchOf, type FrameBatch, framesIn } from './core/frame-batch.ts'
import { arpFrame } from './core/ethernet.ts'
import { addMissingAck } from './core/passt-acks.ts'
import { PasstFins } from './core/passt-fins.ts'
import { PasstHalfClose } from './core/passt-half-close.ts'
import { PasstHandshakes } from './core/passt-handshakes.ts'
import { Switchboard, SWITCHED_PORT } from './core/switchboard.ts'
import { passtUserArguments } from './guest-connection.ts'
import { PasstSocket } from './passt-socket.ts'
import type { LeadPort, PasstGuest, PasstInit, PasstLine } from './passt-types.ts'
import { PasstWatchdog } from './passt-watchdog.ts'

export const PASST = 'passt'
/** The delay before passt is started again after it exited or one of its ports was in use. */
const RETRY_MS = 1_000
/** How often the FINs that are held or unacknowledged are looked at. */
const RELEASE_INTERVAL_MS = 50
const STDERR_BYTES_MAX = 4_096

export interface PasstProcessDeps {
  readonly clock: Clock
  readonly logger?: Logger
  /** Receives complete, length-prefixed frames. */
  deliver(frames: Uint8Array): void
}

interface PasstProcessInit extends PasstGuest {
  readonly gateway: PasstInit
  /** True for a passt that corrupts data after a half-close. */
  readonly holdsFins: boolean
}

/** The connection to one run of passt. */
interface Link {
  readonly socket: PasstSocket
  readonly handshakes: PasstHandshakes
  readonly halfClose: PasstHalfClose | undefined
  readonly fins: PasstFins
  readonly watchdog: PasstWatchdog
}

/** The passt process of one guest. It is restarted if it exits or hangs, until {@link end}. */
export class PasstProcess {
  readonly #deps: PasstProcessDeps
  readonly #guest: PasstGuest
  readonly #args: readonly string[]
  /**
   * An ARP request, which is the first frame sent to passt and the watchdog's probe. passt
   * broadcasts until it has seen a frame from the guest, and guests ignore TCP that is broadcast.
   */
  readonly #introduction: Uint8Array
  readonly #switchboard: Switchboard
  readonly #holdsFins: boolean
  #cancelRelease: (() => void) | undefined
  #linePort: number | undefined
  #isEnded = false
  #child: ChildProcess | undefined
  #link: Link | undefined
  #cancelRetry: (() => void) | undefined
  #problem: string | undefined

  constructor(deps: PasstProcessDeps, { gateway, holdsFins, ...guest }: PasstProcessInit) {
    this.#deps = deps
    this.#guest = guest
    this.#holdsFins = holdsFins
    const [router = '', prefixLength = ''] = gateway.address.split('/')
    this.#introduction = arpFrame('request', guest, { address: router })
    this.#switchboard = new Switchboard(router)
    this.#args = [
      ...passtUserArguments(),
      ...['--foreground', '--fd', '3', '--ipv4-only', '--no-dhcp'],
      // passt leads its gateway's address to this machine's loopback, which guests must not reach.
      ...(guest.loopbackAt
        ? ['--gateway', guest.loopbackAt]
        : ['--gateway', router, '--no-map-gw']),
      // passt requires an interface name, and this one exists everywhere.
      ...['--interface', 'lo'],
      ...['--address', guest.address, '--netmask', prefixLength],
      ...['--mac-addr', gateway.mac, '--mtu', '1500'],
      ...['--udp-ports', 'none'],
    ]
    void this.#start()
  }

  /** A message that says why the guest is unreachable, if it is. */
  get problem(): string | undefined {
    return this.#problem
  }

  get line(): PasstLine | undefined {
    if (this.#child === undefined || this.#linePort === undefined) return undefined
    const announce = (ports: LeadPort) => this.#switchboard.connect(ports)
    return { host: this.#guest.reachedAt, port: this.#linePort, announce }
  }

  send({ bytes, count }: FrameBatch): void {
    if (this.#link === undefined) return
    const { socket, handshakes, halfClose, fins, watchdog } = this.#link
    const board = this.#switchboard
    const now = this.#deps.clock.now()
    const passing: Uint8Array[] = []
    let unchanged = 0
    for (const sent of framesIn(bytes)) {
      fins.fromGuest(sent)
      const switched = board.isUsed ? board.fromGuest(sent) : sent
      if (!handshakes.admits(switched, now)) continue
      const frame = halfClose ? halfClose.fromGuest(switched, now) : switched
      if (frame) passing.push(frame)
      if (frame === sent) unchanged++
    }
    socket.send(unchanged === count ? bytes : batchOf(passing))
    watchdog.noteSent()
    this.#scheduleRelease()
  }

  /** Kills passt, which ends its connections. */
  end(): void {
    this.#isEnded = true
    this.#cancelRetry?.()
    this.#cancelRelease?.()
    this.#link?.watchdog.stop()
    this.#child?.kill('SIGKILL')
  }

  #scheduleRelease(): void {
    const isNeeded = this.#link?.halfClose?.isHolding === true || this.#link?.fins.isWaiting
    if (this.#cancelRelease || this.#isEnded || !isNeeded) return
    const { clock } = this.#deps
    this.#cancelRelease = clock.schedule(clock.now() + RELEASE_INTERVAL_MS, () => {
      this.#cancelRelease = undefined
      const fins = this.#link?.halfClose?.release(clock.now()) ?? []
      if (fins.length > 0) this.#link?.socket.send(batchOf(fins))
      const repeated = this.#link?.fins.due(clock.now()) ?? []
      if (repeated.length > 0) this.#deps.deliver(batchOf(repeated))
      this.#scheduleRelease()
    })
  }

  async #start(): Promise<void> {
    // Check the ports first, because passt silently skips those that are in use.
    const { reachedAt, ports: named, hasLine } = this.#guest
    const line = hasLine ? [{ own: 0, guest: SWITCHED_PORT }] : []
    const ports = await tryPorts(reachedAt, [...named, ...line])
    if (this.#isEnded) return
    if (typeof ports === 'string') return this.#failed(ports)
    this.#linePort = ports[named.length]?.own
    const list = ports.map(({ own, guest }) => `${own}:${guest}`).join(',')
    const args = [...this.#args, '--tcp-ports', list === '' ? 'none' : `${reachedAt}/${list}`]
    let child: ChildProcess
    try {
      child = this.#spawn(args)
    } catch (error) {
      return this.#failed((error as Error).message)
    }
    child.on('error', ({ message }) => this.#failed(message))
    if (child.pid === undefined) return
    this.#child = child
    let stderr = ''
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      stderr = (stderr + text).slice(-STDERR_BYTES_MAX)
    })
    child.on('close', (code) => {
      const last = code === null ? undefined : lastLineOf(stderr)
      if (this.#child === child) this.#failed(last ?? 'its passt process has exited')
    })
    this.send({ bytes: this.#introduction, count: 1 })
  }

  #receive(frames: Uint8Array): void {
    this.#problem = undefined // passt has replied, so it works
    this.#link?.watchdog.noteReceived()
    const now = this.#deps.clock.now()
    for (const frame of framesIn(frames)) {
      addMissingAck(frame)
      this.#link?.handshakes.noteAnswer(frame)
      this.#link?.halfClose?.toGuest(frame, now)
      this.#switchboard.toGuest(frame)
      this.#link?.fins.toGuest(frame, now)
    }
    this.#deps.deliver(frames)
    this.#scheduleRelease()
  }

  #spawn(args: readonly string[]): ChildProcess {
    const socket = new PasstSocket((frames) => this.#receive(frames))
    const watchdog = new PasstWatchdog({
      clock: this.#deps.clock,
      probe: () => socket.send(this.#introduction),
      onSilent: () => {
        this.#child?.kill('SIGKILL')
        this.#failed('its passt process has stopped answering')
      },
    })
    const halfClose = this.#holdsFins ? new PasstHalfClose() : undefined
    const [handshakes, fins] = [new PasstHandshakes(), new PasstFins()]
    this.#link = { socket, watchdog, halfClose, handshakes, fins }
    const { descriptor } = socket
    try {
      return spawn(PASST, args, { stdio: ['ignore', 'ignore', 'pipe', descriptor] })
    } finally {
      closeSync(descriptor)
    }
  }

  #failed(why: string): void {
    this.#child = undefined
    this.#link?.socket.close()
    this.#link?.watchdog.stop()
    this.#link = undefined
    if (this.#isEnded) return
    const { clock, logger } = this.#deps
    const { address } = this.#guest
    if (this.#problem !== why) logger?.log('warn', 'gateway-guest-unreachable', { address, why })
    this.#problem = why
    this.#cancelRetry?.()
    this.#cancelRetry = clock.schedule(clock.now() + RETRY_MS, () => void this.#start())
  }
}

/**
 * Checks that the ports can be bound. Returns them with 0 replaced by a free port, or a message
 * about the first one that fails.
 */
async function tryPorts(
  reachedAt: string,
  ports: readonly LeadPort[],
): Promise<readonly LeadPort[] | string> {
  const found: LeadPort[] = []
  for (const { own, guest } of ports) {
    const server = createServer()
    try {
      server.listen(own, reachedAt)
      await once(server, 'listening')
      found.push({ own: (server.address() as AddressInfo).port, guest })
    } catch (error) {
      const { code = 'it cannot be opened' } = error as NodeJS.ErrnoException
      return `${reachedAt}:${own}: ${REASONS[code] ?? code}`
    } finally {
      server.close()
    }
  }
  return found
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another program has this port',
  EACCES: 'ports below 1024 need root, choose a higher one',
}

/** Returns passt's last error line, skipping its complaints about a missing syslog. */
function lastLineOf(stderr: string): string | undefined {
  return stderr
    .split('\n')
    .findLast((line) => line.trim() !== '' && !line.includes('syslog'))
    ?.trim()
}
