import type { LanDevice, LanDeviceInit, LanDevices } from '@mycelium/gateway'
import type { Clock, FencingLease, Logger } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { leaseNameOf, statusCodec } from '../lan/gateway-state.ts'
import { LeaseContest, type LeaseContestDeps } from '../lan/lease-contest.ts'
import { RELEASE_MS_MAX, RETRY_MS } from '../lan/virtual-ip-lease.ts'
import { deviceSlotOf } from '../virtual-mac.ts'

export interface DeviceLeaseDeps extends LeaseContestDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly lanDevices: Pick<LanDevices, 'open'>
  /** Returns true if the VM's active host is connected to this gateway. */
  reaches(vm: string): boolean
}

export type DeviceLeaseInit = Pick<LanDeviceInit, 'vm' | 'mac' | 'link' | 'closedPorts'>

/**
 * Competes for the lease on a VM's card, holds the card while it has the lease, and then competes
 * again. The lease lasts without a quorum, like that of a virtual IP.
 */
export class DeviceLease {
  readonly #deps: DeviceLeaseDeps
  readonly #init: DeviceLeaseInit
  readonly #contest: LeaseContest
  readonly #stopped = new AbortController()
  readonly #running: Promise<void>
  /** The card's last known address from DHCP. Each holder passes it on in the lease's record. */
  #address: string | undefined

  constructor(deps: DeviceLeaseDeps, init: DeviceLeaseInit) {
    this.#deps = deps
    this.#init = init
    this.#contest = new LeaseContest(deps, leaseNameOf(deviceSlotOf(init.vm)))
    this.#running = this.#run()
  }

  /** Releases the lease, so that the next gateway need not wait. Never rejects. */
  async stop(): Promise<void> {
    this.#stopped.abort(new Error('this gateway no longer wants the card'))
    await this.#running
  }

  async #run(): Promise<void> {
    const { clock, logger } = this.#deps
    const { vm } = this.#init
    const { signal } = this.#stopped
    while (!signal.aborted) {
      try {
        // A deposed holder waits for the lease at once, because its successor may fail too.
        if ((await this.#holdOnce(signal)) === 'lost') continue
      } catch (error) {
        logger.log('debug', 'lease of a LAN card failed', { vm, error: String(error) })
      }
      await pause(RETRY_MS, signal, clock)
    }
  }

  async #holdOnce(signal: AbortSignal): Promise<'lost' | 'released'> {
    const won = await this.#contest.win((status) => {
      this.#address = status?.address
      return { record: this.#recordOf() }
    }, signal)
    await using lease = won.lease
    await this.#serve(lease).catch((error: unknown) => {
      const fields = { vm: this.#init.vm, error: String(error) }
      this.#deps.logger.log('warn', 'a LAN card cannot be held', fields)
    })
    if (lease.lost.aborted) return 'lost'
    await lease.release({ signal: AbortSignal.timeout(RELEASE_MS_MAX) })
    return 'released'
  }

  async #serve(lease: FencingLease): Promise<void> {
    const { clock, logger, lanDevices } = this.#deps
    const { vm } = this.#init
    const closed = new AbortController()
    const signal = AbortSignal.any([this.#stopped.signal, lease.lost, closed.signal])
    signal.throwIfAborted()
    let change = Promise.withResolvers<void>()
    const device = lanDevices.open({
      ...this.#init,
      lease,
      lasts: { epoch: lease.epoch, reachesGuest: () => this.#deps.reaches(vm) },
      changed: () => {
        if (device.isClosed) closed.abort()
        change.resolve()
      },
    })
    signal.addEventListener('abort', () => device.close(), { once: true })
    logger.log('info', 'LAN card is held here', { vm })
    // The pause bounds the writes that a guest or a DHCP server can cause.
    for (await change.promise; !signal.aborted; await change.promise) {
      change = Promise.withResolvers()
      this.#address = device.address ?? this.#address
      await lease.update(this.#recordOf(device), { signal }).catch((error: unknown) => {
        logger.log('debug', 'status of a LAN card not recorded', { vm, error: String(error) })
        change.resolve()
      })
      await pause(RETRY_MS, signal, clock)
    }
  }

  #recordOf({ refused }: Partial<LanDevice> = {}): Uint8Array {
    const problem = `its card may not use ${refused}, which is a member's address or a virtual IP`
    const problems: [string, string][] = refused ? [[this.#init.vm, problem]] : []
    return statusCodec.encode({ planAt: 0, address: this.#address, problems })
  }
}
