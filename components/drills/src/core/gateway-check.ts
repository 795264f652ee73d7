/** The check of `mycelium doctor` that says whether guests get DNS and a way out. */
import type { GuestPathResult } from '@mycelium/lan/core'

export interface GatewayFacts {
  readonly isRoot: boolean
  readonly hasPasst: boolean
  /** What the packets along the guests' path have found, or why none could be sent. */
  readonly guestPath?:
    | { readonly value: GuestPathResult }
    | { readonly problem: string; readonly fix?: string }
    | undefined
}

export function checkGateway({
  isRoot,
  hasPasst,
  guestPath = { problem: 'not tried' },
}: GatewayFacts): {
  readonly name: string
  readonly status: 'ok' | 'warn'
  readonly detail: string
  readonly fix?: string
} {
  const name = 'gateway'
  if (!hasPasst) {
    const detail = isRoot
      ? 'passt is not installed, so projects reach no registry and no Internet'
      : 'cannot connect to VMs without root'
    return { name, status: 'warn', detail, fix: 'sudo apt-get install passt' }
  }
  if ('problem' in guestPath) {
    const { problem: detail, ...fix } = guestPath
    return { name, status: 'warn', detail, ...fix }
  }
  const { hasInterface, failure } = guestPath.value
  if (failure) return { name, status: 'warn', detail: failure.message, fix: failure.fix }
  const way = hasInterface ? 'a network interface' : 'ports of this machine'
  const detail = `can connect to VMs through ${way}; DNS and passt answered test packets`
  return { name, status: 'ok', detail }
}
