import { hash } from 'node:crypto'
import type { VirtualIp, VirtualIpSegment, LanLink } from '@mycelium/gateway'
import type { Clock, FencingLease, FencingLeases, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { hostOf } from '../definition.ts'
import { NameResponder } from './name-responder.ts'
import { leaseNameOf, type VirtualIpStatus, statusCodec } from './gateway-state.ts'
import { type Relay, Relays } from './relays.ts'

export const POLL_INTERVAL_MS = 250
const RETRY_MS = 1_000
/** The timeout for releasing a lease. After that it is left to expire. */
const RELEASE_MS_MAX = 1_000
/** The most problems that fit into a lease record. */
const PROBLEMS_MAX = 24

export interface VirtualIpLeaseDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly leases: FencingLeases
  readonly virtualIps: Pick<VirtualIpSegment, 'open'>
  /** The network's id. */
  readonly network: string
  ttlMs(): number
}

export interface VirtualIpLeaseInit {
  readonly address: string
  readonly link: LanLink
  /** Why this gateway forwards its own ports instead of holding the virtual IP. */
  readonly whyPorts: string | undefined
  /**
   * True if this machine itself has the address, a conflict that its own ARP probes cannot detect.
   */
  readonly isOwn: boolean
}

/** What the holder of a virtual IP must serve. */
export interface Duty {
  readonly planAt: number
  /** The mDNS names, by VM. */
  readonly names: ReadonlyMap<string, readonly string[]>
  readonly relays: readonly Relay[]
}

/**
 * Competes for the lease on one virtual IP, serves the address while it holds the lease, and then
 * competes again.
 */
export class VirtualIpLease {
  readonly #deps: VirtualIpLeaseDeps
  readonly #init: VirtualIpLeaseInit
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  duty: Duty

  constructor(deps: VirtualIpLeaseDeps, init: VirtualIpLeaseInit, duty: Duty) {
    this.#deps = deps
    this.#init = init
    this.duty = duty
    this.#running = this.#run()
  }

  /** Releases the lease, so that the next gateway need not wait. Never rejects. */
  async stop(): Promise<void> {
    this.#stopped.abort(new Error('this gateway no longer wants the virtual IP'))
    await this.#running
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#deps
    const { address } = this.#init
    const { signal } = this.#stopped
    while (!signal.aborted) {
      try {
        await this.#holdOnce(signal)
      } catch (error) {
        logger.log('debug', 'lease of a virtual IP failed', { address, error: String(error) })
      }
      await pause(RETRY_MS, signal, clock)
    }
  }

  async #holdOnce(signal: AbortSignal): Promise<void> {
    const { leases, logger } = this.#deps
    const { address } = this.#init
    const init = { ttlMs: this.#deps.ttlMs(), record: new Uint8Array() }
    await using lease = await leases.acquire(leaseNameOf(address), init, { signal })
    await this.#serve(lease, AbortSignal.any([signal, lease.lost])).catch((error: unknown) => {
      logger.log('warn', 'a virtual IP cannot be held', { address, error: String(error) })
    })
    await lease.release({ signal: AbortSignal.timeout(RELEASE_MS_MAX) })
  }

  async #serve(lease: FencingLease, signal: AbortSignal): Promise<void> {
    const { clock, logger, virtualIps, network } = this.#deps
    const { link, whyPorts, isOwn } = this.#init
    const address = whyPorts === undefined ? this.#init.address : hostOf(link.address)
    const mayAct = (): boolean => !signal.aborted && clock.now() < lease.validUntil
    using relays = new Relays(clock)
    using responder = new NameResponder({ clock, logger, mayAct }, { own: link.address, address })
    const hasVirtualIp = whyPorts === undefined && !isOwn
    const virtualIp = hasVirtualIp
      ? virtualIps.open({ link, address, mac: macIn(network, address), lease })
      : undefined
    try {
      let told: VirtualIpStatus | undefined
      while (!signal.aborted && virtualIp?.isClosed !== true) {
        const { planAt, names, relays: wanted } = this.duty
        await relays.set(wanted)
        const where = this.#where(virtualIp, address)
        responder.answerFor(where.address === undefined ? [] : [...names.values()].flat())
        const { problem } = responder
        const unnamed = problem
          ? [...names.keys()].map((vm): [string, string] => [vm, problem])
          : []
        const problems = [...relays.problems, ...unnamed].slice(0, PROBLEMS_MAX)
        told = await this.#tell(
          lease,
          { now: { planAt, ...where, whyPorts, problems }, told },
          signal,
        )
        await pause(POLL_INTERVAL_MS, signal, clock)
      }
    } finally {
      virtualIp?.close()
    }
  }

  #where(
    virtualIp: VirtualIp | undefined,
    address: string,
  ): Pick<VirtualIpStatus, 'address' | 'stranger'> {
    if (virtualIp === undefined)
      return this.#init.whyPorts ? { address } : { stranger: 'a gateway' }
    const { state } = virtualIp
    if (state.is === 'taken') return { stranger: `the device ${state.by}` }
    return state.is === 'held' ? { address } : {}
  }

  /**
   * Writes the status to the lease record if it has changed. The address is served even if that
   * fails.
   * @returns what the record is known to contain
   */
  async #tell(
    lease: FencingLease,
    { now, told }: { readonly now: VirtualIpStatus; readonly told: VirtualIpStatus | undefined },
    signal: AbortSignal,
  ): Promise<VirtualIpStatus | undefined> {
    if (JSON.stringify(now) === JSON.stringify(told)) return told
    const { logger } = this.#deps
    const { address, stranger: by } = now
    try {
      await lease.update(statusCodec.encode(now), { signal })
    } catch (error) {
      logger.log('debug', 'status of a virtual IP not recorded', { error: String(error) })
      return undefined
    }
    if (address && !told?.address) logger.log('info', 'address is held here', { address })
    if (by && !told?.stranger)
      logger.log('warn', 'address is taken', { address: this.#init.address, by })
    return now
  }
}

/**
 * Derives a locally administered MAC address. It depends on the network's id, so that another
 * Mycelium network on the same LAN is detected as a conflict.
 */
function macIn(network: string, address: string): string {
  return `02${hash('sha256', `${network} ${address}`).slice(0, 10).replaceAll(/../g, ':$&')}`
}
