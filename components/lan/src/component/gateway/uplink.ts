/** Connects a gateway to its machine, through a TAP interface or passt. */
import { networkInterfaces } from 'node:os'
import { ConflictError, NotReadyError } from '@mycelium/component'
import {
  hasPasst,
  type NameServiceInit,
  openPasst,
  openTap,
  type PasstWay,
  type Segment,
  type ProxyArpSegment,
  TapError,
  type EgressInit,
  withFixedMac,
  withNames,
  withProxyArp,
} from '@mycelium/gateway'
import type { Clock, Logger } from '@mycelium/interface'
import { isOverlapping, parseIpv4Interface } from '../../core/ipv4.ts'
import { hostOf, macOf } from '../../core/networked-vm.ts'
import { OptionalPasst } from './optional-passt.ts'

interface UplinkInit extends EgressInit, Required<Pick<NameServiceInit, 'answerLocally'>> {
  /** The name of the TAP interface, if not the usual one. */
  readonly name?: string
}

export interface Uplink {
  readonly segment: ProxyArpSegment
  /** The gateway's MAC address on the segment, which follows from its IP address. */
  readonly mac: string
  /** Gives `mac` to the guests' frames that are for the TAP interface's own MAC address. */
  readonly readdress: (frames: Uint8Array) => Uint8Array
  /** The passt segment, if there is no TAP interface. */
  readonly passt?: PasstWay
  /** The Internet access through passt, if there is a TAP interface. */
  readonly egress?: OptionalPasst
}

/**
 * Checks that no local interface overlaps the VM subnet, or its packets would be routed to the VMs.
 *
 * @throws {ConflictError} this machine has an interface in that subnet
 */
export function checkApart(text: string): void {
  const address = parseIpv4Interface(text)
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    for (const { cidr } of addresses) {
      const other = parseIpv4Interface(cidr ?? '')
      if (!address || !other || !isOverlapping(address, other)) continue
      throw new ConflictError(
        `the gateway's network ${text} is also that of ${name}, ${cidr}: take another`,
      )
    }
  }
}

/**
 * Checks that this machine can be a gateway.
 *
 * @throws {NotReadyError} neither a TAP interface nor passt is available; `fix` says what to do
 */
export function checkWay(): void {
  try {
    openTap().close()
  } catch (error) {
    if (!(error instanceof TapError)) throw error
    if (!hasPasst()) throw noWay(error)
  }
}

function noWay(cause: TapError): NotReadyError {
  const fix = `${cause.fix}, or install passt: sudo apt-get install passt`
  return new NotReadyError(`this machine cannot be a gateway for VMs: ${cause.reason}`, {
    fix,
    cause,
  })
}

/**
 * Opens a TAP interface, or falls back to port forwarding with passt.
 *
 * @throws {NotReadyError} neither is available
 */
export function openUplink(
  deps: { readonly clock: Clock; readonly logger: Logger },
  { answerLocally, name, ...init }: UplinkInit,
): Uplink {
  const { address } = init
  const mac = macOf(hostOf(address))
  const answering = (segment: Segment): ProxyArpSegment =>
    withNames(withProxyArp(segment, mac), { mac, address: hostOf(address), answerLocally })
  try {
    const tap = withFixedMac(openTap({ address, ...(name && { name }) }), mac, deps)
    const egress = new OptionalPasst(deps, tap, { ...init, mac })
    return { segment: answering(egress), mac, readdress: tap.readdress, egress }
  } catch (error) {
    if (!(error instanceof TapError)) throw error
    if (!hasPasst()) throw noWay(error)
    const passt = openPasst(deps, { address, mac })
    deps.logger.log('info', 'VMs are reached by ports of this machine', { why: error.message })
    return { segment: answering(passt), mac, readdress: (frames) => frames, passt }
  }
}
