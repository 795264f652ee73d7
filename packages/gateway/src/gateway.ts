import { addAbortListener } from 'node:events'
import type { BulkChannel } from '@mycelium/interface'
import { errorOf } from '@mycelium/interface/errors'
import { VMS_MAX } from './constants.ts'
import { isGroup, parseMac } from './core/ethernet.ts'
import {
  batchOf,
  type FrameBatch,
  framesIn,
  validFrames,
  selectFrames,
} from './core/frame-batch.ts'
import { macAt } from './core/frame-shares.ts'
import { hasLanTag } from './core/lan-tag.ts'
import { isTagged } from './core/vlan-switch.ts'
import { NoPortError } from './errors.ts'
import type {
  Gateway,
  GatewayDeps,
  GatewayInit,
  GatewayTakeover,
  GatewayVm,
  GatewayVmStats,
} from './gateway-types.ts'
import { ServedVm } from './served-vm.ts'
import { purposeOf } from './wire.ts'

/** A served VM, with the controller that closes its hosts' channels. */
interface Plugged {
  readonly init: GatewayVm
  readonly served: ServedVm
  readonly unplugged: AbortController
  serving: Promise<void>
}

/** Accepts channels from hosts, and switches frames between the VMs and their segment. */
export class SegmentGateway implements Gateway {
  readonly #deps: GatewayDeps
  readonly #mac: number | undefined
  readonly #vms = new Map<string, Plugged>()
  #byMac: ReadonlyMap<number, readonly Plugged[]> = new Map()
  readonly #stopping = new AbortController()
  #isStarted = false

  constructor(deps: GatewayDeps, { vms, mac }: GatewayInit) {
    this.#deps = deps
    this.#mac = mac === undefined ? undefined : macAt(parseMac(mac), 0)
    this.setVms(vms)
  }

  setVms(vms: readonly GatewayVm[]): void {
    this.#stopping.signal.throwIfAborted()
    if (vms.length > VMS_MAX) {
      throw new RangeError(`vms must be at most ${VMS_MAX}, got ${vms.length}`)
    }
    const wanted = new Map<string, GatewayVm>()
    for (const init of vms) {
      if (wanted.has(init.vm)) throw new RangeError(`vms must differ, got ${init.vm} twice`)
      wanted.set(init.vm, init)
    }
    // Build the new entries first, because a malformed address must leave everything unchanged.
    const plugged = vms
      .filter((init) => !isSame(this.#vms.get(init.vm)?.init, init))
      .map((init) => this.#make(init))
    for (const [vm, { init, unplugged }] of this.#vms) {
      if (isSame(wanted.get(vm), init)) continue
      unplugged.abort(new Error('the gateway does not serve this VM any more'))
      this.#vms.delete(vm)
    }
    for (const one of plugged) {
      this.#vms.set(one.init.vm, one)
      if (this.#isStarted) this.#listen(one)
    }
    this.#byMac = Map.groupBy(this.#vms.values(), ({ served }) => served.mac)
  }

  start(): Promise<void> {
    this.#stopping.signal.throwIfAborted()
    this.#deps.segment.receive(
      (frames) => {
        const passing = validFrames(frames)
        if (passing) for (const { served } of this.#receiversOf(passing)) served.arrive(passing)
      },
      (error) => this.#log('gateway-segment-lost', { error }),
    )
    this.#deps.lanDevices?.receive((vm, frames) => this.#vms.get(vm)?.served.deliver(frames))
    this.#isStarted = true
    for (const one of this.#vms.values()) this.#listen(one)
    return Promise.resolve()
  }

  reaches(vm: string): boolean {
    return this.#vms.get(vm)?.served.hasHost ?? false
  }

  stats(vm: string): GatewayVmStats {
    const plugged = this.#vms.get(vm)
    if (plugged === undefined) throw new NoPortError(vm)
    return plugged.served.stats
  }

  async stop(): Promise<void> {
    const reason = new Error('the gateway was stopped')
    this.#stopping.abort(reason)
    this.#deps.segment.close()
    for (const { unplugged } of this.#vms.values()) unplugged.abort(reason)
    await Promise.all([...this.#vms.values()].map(({ serving }) => serving))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  #make(init: GatewayVm): Plugged {
    const pass = (frames: FrameBatch): void => this.#fromGuest(init.vm, frames)
    const firewall = () => this.#deps.firewallOf?.(init.vm)
    const booted = () => this.#deps.booted?.(init.vm)
    const resumed = (takeover: GatewayTakeover) => this.#deps.resumed?.(init.vm, takeover)
    const rebooted = (reboot: GatewayTakeover) => this.#deps.rebooted?.(init.vm, reboot)
    const { clock, vlans, lanDevices, silentSince = () => undefined } = this.#deps
    const hasOwnPath = (frame: Uint8Array) =>
      hasLanTag(frame) ? lanDevices !== undefined : vlans?.receiverOf(init.vm, frame) !== undefined
    const served = new ServedVm(
      { clock, pass, firewall, hasOwnPath, silentSince, booted, resumed, rebooted },
      init,
      this.#mac,
    )
    return { init, served, unplugged: new AbortController(), serving: Promise.resolve() }
  }

  /**
   * Accepts the VM's channels. It calls `accept` synchronously, so it is listening when it returns.
   */
  #listen(one: Plugged): void {
    const { signal } = one.unplugged
    const accepted = this.#deps.channels.accept(purposeOf(one.init.vm), { signal })
    one.serving = this.#serveAll(one, accepted)
  }

  async #serveAll(
    { served, unplugged: { signal } }: Plugged,
    accepted: AsyncIterable<BulkChannel>,
  ): Promise<void> {
    try {
      for await (const channel of accepted) void this.#serve(served, channel, signal)
    } catch (error) {
      if (!signal.aborted) this.#log('gateway-accept-failed', { error })
    }
  }

  async #serve(served: ServedVm, channel: BulkChannel, signal: AbortSignal): Promise<void> {
    using _ = addAbortListener(signal, () => channel.abort(signal.reason as Error))
    try {
      signal.throwIfAborted()
      await served.serve(channel)
      await channel.close()
    } catch (error) {
      channel.abort(errorOf(error))
      const { remote: host, purpose } = channel
      if (!signal.aborted) this.#log('gateway-host-failed', { host, purpose, error })
    }
  }

  /**
   * Forwards a guest's frames. A frame for another VM of this gateway never leaves on the segment.
   */
  #fromGuest(from: string, frames: FrameBatch): void {
    const { carries = () => true, segment, vlans, lanDevices } = this.#deps
    const isOther = ({ init }: Plugged): boolean => init.vm !== from
    for (const one of this.#receiversOf(frames)) {
      if (isOther(one) && carries(from, one.init.vm)) one.served.arrive(frames)
    }
    const tagged: Uint8Array[] = []
    const out = selectFrames(frames, (frame) => {
      if (!isTagged(frame)) return !this.#byMac.get(macAt(frame, 0))?.some(isOther)
      tagged.push(frame)
      return false
    })
    if (tagged.length > 0) lanDevices?.send(from, tagged.filter(hasLanTag))
    for (const [to, own] of Map.groupBy(tagged, (frame) => vlans?.receiverOf(from, frame))) {
      if (to === undefined || !carries(from, to)) continue
      this.#vms.get(to)?.served.deliver({ bytes: batchOf(own), count: own.length })
    }
    if (out) segment.send(out.bytes)
  }

  /** Returns the VMs to which a frame of the batch is addressed. */
  #receiversOf({ bytes }: FrameBatch): Iterable<Plugged> {
    const found = new Set<Plugged>()
    for (const frame of framesIn(bytes)) {
      if (isGroup(frame)) return this.#vms.values()
      for (const one of this.#byMac.get(macAt(frame, 0)) ?? []) found.add(one)
    }
    return found
  }

  #log(event: string, fields: object): void {
    this.#deps.logger?.log('warn', event, fields)
  }
}

function isSame(one: GatewayVm | undefined, other: GatewayVm | undefined): boolean {
  return JSON.stringify(one) === JSON.stringify(other)
}
