import type { DhcpVirtualIp, DhcpVirtualIpDeps, LanLink, VirtualIp } from '@mycelium/gateway'
import type { FencingLease, Logger, MonotonicMs } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { dhcpNameOf, NAME_ROUTER } from '../../core/plan.ts'
import { hostOf } from '../../core/networked-vm.ts'
import { POLL_INTERVAL_MS } from '../settling-loop.ts'
import { macIn } from '../virtual-mac.ts'
import { AddressSilence } from './address-silence.ts'
import { DhcpSlot } from './dhcp-slot.ts'
import { type Bid, LeaseContest, type LeaseContestDeps, type Won } from './lease-contest.ts'
import type { ResponderSockets } from './responder-sockets.ts'
import { NameResponder } from './name-responder.ts'
import { type DhcpStatus, leaseNameOf, type VirtualIpStatus, statusCodec } from './gateway-state.ts'
import { type Relay, Relays } from './relays.ts'

export const RETRY_MS = 1_000
/** The timeout for releasing a lease. After that it is left to expire. */
export const RELEASE_MS_MAX = 1_000
/** The most problems that fit into a lease record. */
const PROBLEMS_MAX = 24
/** How long a new competitor waits for a VM's host to connect, and how often it checks. */
const HOST_WAIT = { msMax: 3_000, pollMs: 50 } as const

export interface VirtualIpLeaseDeps extends DhcpVirtualIpDeps, LeaseContestDeps {
  readonly logger: Logger
  readonly mdns: ResponderSockets
  /** The network's id. */
  readonly network: string
  /** Returns true if the VM's active host is connected to this gateway. */
  reaches(vm: string): boolean
}

export interface VirtualIpLeaseInit {
  /** A static address, or the name of one that comes from DHCP. */
  readonly slot: string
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
  /** The problems of ports that this gateway opens whether it is the holder or not, by VM. */
  readonly problems?: readonly [string, string][]
}

/**
 * Competes for the lease on one virtual IP, serves the address while it holds the lease, and then
 * competes again.
 *
 * The lease lasts, so the address is served without a quorum. That is safe because hosts release
 * only frames that no takeover can undo. A holder whose lease is late and that reaches none of its
 * VMs is useless and may have a successor, so it falls silent.
 */
export class VirtualIpLease {
  readonly #deps: VirtualIpLeaseDeps
  readonly #init: VirtualIpLeaseInit
  readonly #stopped = new AbortController()
  readonly #dhcp: DhcpSlot | undefined
  readonly #contest: LeaseContest
  readonly #silence: AddressSilence
  readonly #awaitsHostUntil: MonotonicMs
  readonly #running: Promise<void>
  #isUnpublished = false
  duty: Duty

  constructor(deps: VirtualIpLeaseDeps, init: VirtualIpLeaseInit, duty: Duty) {
    this.#deps = deps
    this.#init = init
    this.duty = duty
    this.#dhcp = dhcpNameOf(init.slot) ? new DhcpSlot(deps, init.link) : undefined
    this.#silence = new AddressSilence(deps.clock)
    const machines = this.#silence.through(deps.machines)
    this.#contest = new LeaseContest({ ...deps, machines }, leaseNameOf(init.slot))
    this.#awaitsHostUntil = deps.clock.now() + HOST_WAIT.msMax
    this.#running = this.#run()
  }

  get slot(): string {
    return this.#init.slot
  }

  /** What is known of the DHCP lease, if the address comes from DHCP. */
  get dhcp(): DhcpStatus | undefined {
    return this.#dhcp?.status
  }

  /** True if this gateway holds the lease, but no DHCP server gives it an address. */
  get lacksAddress(): boolean {
    return this.#dhcp?.lacksAddress === true
  }

  /**
   * Releases the lease, so that the next gateway need not wait. Never rejects.
   * @param why - `unpublished` also returns a leased address to the DHCP server
   */
  async stop(why: 'unpublished' | 'handed over'): Promise<void> {
    this.#isUnpublished = why === 'unpublished'
    this.#stopped.abort(new Error('this gateway no longer wants the virtual IP'))
    await this.#running
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#deps
    const { slot: address } = this.#init
    const { signal } = this.#stopped
    while (!signal.aborted) {
      try {
        // A deposed holder waits for the lease at once, because its successor may fail too.
        if ((await this.#holdOnce(signal)) === 'lost') continue
      } catch (error) {
        logger.log('debug', 'lease of a virtual IP failed', { address, error: String(error) })
      }
      await pause(RETRY_MS, signal, clock)
    }
  }

  async #holdOnce(signal: AbortSignal): Promise<'lost' | 'released'> {
    const { logger } = this.#deps
    const { slot: address } = this.#init
    const won = await this.#contest.win((status) => this.#bidFor(status, signal), signal)
    await using lease = won.lease
    if (won.heldAddress !== undefined) this.#silence.begin()
    await this.#serve(won, signal).catch((error: unknown) => {
      logger.log('warn', 'a virtual IP cannot be held', { address, error: String(error) })
    })
    if (lease.lost.aborted) return 'lost'
    const options = { signal: AbortSignal.timeout(RELEASE_MS_MAX) }
    // A later publication under the same name must not use the released DHCP lease.
    if (this.#dhcp && this.#isUnpublished) await lease.update(new Uint8Array(), options)
    await lease.release(options)
    return 'released'
  }

  /**
   * A gateway that has just started leaves an address in use to the others until a host has
   * connected. Otherwise it could inherit the address when the daemon of that host stops, without
   * which the host cannot connect.
   */
  async #bidFor(status: VirtualIpStatus | undefined, signal: AbortSignal): Promise<Bid> {
    const { clock } = this.#deps
    const bid = (await this.#dhcp?.bidFor(status, signal)) ?? { record: new Uint8Array() }
    if (status?.address === undefined || this.#vms.length === 0) return bid
    while (!signal.aborted && !this.#reachesVm() && clock.now() < this.#awaitsHostUntil)
      await pause(HOST_WAIT.pollMs, signal, clock)
    return bid
  }

  async #serve(won: Won, stopped: AbortSignal): Promise<void> {
    const { clock, mdns } = this.#deps
    const { link, whyPorts } = this.#init
    const { lease } = won
    const ended = new AbortController()
    const signal = AbortSignal.any([stopped, lease.lost, ended.signal])
    const virtualIp = this.#open(won)
    const isOver = (): boolean => signal.aborted || virtualIp?.isClosed === true
    const mayAct = (): boolean => !isOver() && (clock.now() < lease.validUntil || this.#reachesVm())
    let told: VirtualIpStatus | undefined
    /** The write that is under way. Without a quorum it takes long, so the loop does not wait. */
    let telling: Promise<void> | undefined
    try {
      using relays = new Relays(clock)
      using responder = new NameResponder({ clock, mdns, mayAct }, { own: link.address })
      while (!isOver()) {
        const { planAt, names, relays: wanted, problems: known = [] } = this.duty
        await relays.set(mayAct() ? wanted : [])
        const where = this.#where(virtualIp)
        responder.answerFor([...names.values()].flat(), mayAct() ? where.address : undefined)
        if (where.address !== undefined) this.#answers(where.address)
        const { problem } = responder
        const unnamed = problem
          ? [...names.keys()].map((vm): [string, string] => [vm, problem])
          : []
        const problems = [...known, ...relays.problems, ...unnamed].slice(0, PROBLEMS_MAX)
        const now = { planAt, ...where, whyPorts, problems, dhcp: this.#dhcp?.refresh() }
        telling ??= this.#tell(lease, { now, told }, signal).then((status) => {
          told = status
          telling = undefined
        })
        if (this.#dhcp?.hasHadItsTurn) return
        await pause(POLL_INTERVAL_MS, signal, clock)
      }
    } finally {
      if (this.#isUnpublished && virtualIp && 'release' in virtualIp) virtualIp.release()
      virtualIp?.close()
      ended.abort()
      await telling
    }
  }

  #answers(address: string): void {
    const waitedMs = this.#silence.end()
    if (waitedMs === undefined) return
    const [vm, other] = this.#vms
    const owner = vm !== undefined && other === undefined && { vm }
    this.#deps.logger.log('info', 'address answers again', { address, waitedMs, ...owner })
  }

  get #vms(): readonly string[] {
    return [...this.duty.names.keys()].filter((name) => name !== NAME_ROUTER)
  }

  #reachesVm(): boolean {
    return this.#vms.some((vm) => this.#deps.reaches(vm))
  }

  #open({ lease, heldAddress }: Won): VirtualIp | DhcpVirtualIp | undefined {
    const { virtualIps, network } = this.#deps
    const { slot, link, whyPorts, isOwn } = this.#init
    if (whyPorts !== undefined || isOwn) return undefined
    const lasts = { epoch: lease.epoch, reachesGuest: () => this.#reachesVm() }
    const wasHeld = heldAddress === (this.#dhcp?.status.lease?.address ?? slot)
    const init = { mac: macIn(network, slot), lease, lasts, wasHeld }
    return (
      this.#dhcp?.open({ ...init, hostName: dhcpNameOf(slot) ?? '' }) ??
      virtualIps.open({ ...init, link, address: slot })
    )
  }

  #where(
    virtualIp: VirtualIp | DhcpVirtualIp | undefined,
  ): Pick<VirtualIpStatus, 'address' | 'stranger'> {
    const { slot, link, whyPorts } = this.#init
    if (virtualIp === undefined)
      return whyPorts ? { address: hostOf(link.address) } : { stranger: 'a gateway' }
    if ('release' in virtualIp) return { address: virtualIp.address }
    const { state } = virtualIp
    if (state.is === 'taken') return { stranger: `the device ${state.by}` }
    return state.is === 'held' ? { address: slot } : {}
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
    if (address && address !== told?.address)
      logger.log('info', 'address is held here', { address })
    if (by && !told?.stranger)
      logger.log('warn', 'address is taken', { address: this.#init.slot, by })
    return now
  }
}
