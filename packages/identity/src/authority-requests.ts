/** The requests that a member sends to whichever authority is connected. */
import type { NodeId } from '@mycelium/interface'
import { authorityIdsOf } from './authority-ids.ts'
import type { NetworkState } from './core/network-state.ts'
import type { ServiceRequest } from './core/service-messages.ts'
import type { Libp2pMembershipService } from './membership-service.ts'

type Service = Libp2pMembershipService | undefined

/** Asks one authority after another for a certificate, and returns the first that is issued. */
export async function askForCertificate(
  service: Service,
  state: NetworkState,
  request: Extract<ServiceRequest, { kind: 'renew' | 'rotate-node' }>,
): Promise<Uint8Array | undefined> {
  for (const node of connectedAuthorities(service, state)) {
    const answer = await service?.request(node, request, 'certificate').catch(() => undefined)
    if (answer !== undefined) return answer.envelope
  }
  return undefined
}

/** Tells an authority that this node leaves. Resolves to false if none acknowledged it. */
export async function announceLeave(service: Service, state: NetworkState): Promise<boolean> {
  for (const node of connectedAuthorities(service, state)) {
    const answer = await service?.request(node, { kind: 'leave' }, 'end').catch(() => undefined)
    if (answer !== undefined) return true
  }
  return false
}

function connectedAuthorities(service: Service, state: NetworkState): readonly NodeId[] {
  const authorities = authorityIdsOf(state)
  const connected = (service?.connected() ?? []).map(({ node }) => node)
  return connected.filter((node) => authorities.includes(node))
}
