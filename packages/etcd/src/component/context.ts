import type { NodeContext } from '@mycelium/component'
import { KeyValueDeniedError } from '@mycelium/interface'
import type { WithKeySpaces } from '@mycelium/spores'
import { keepsState, type PrimaryState } from '@mycelium/spores/component'

export type EtcdContext = NodeContext & PrimaryState & WithKeySpaces

/** Names of key spaces. They are stored: never change one. */
export const SPACES = {
  users: 'etcd',
  clients: 'etcd-clients',
  kubernetes: 'kubernetes',
  kubernetesSecrets: 'kubernetes-secrets',
} as const

/** @throws {KeyValueDeniedError} this node has no copy of the state, and never gets one */
export function checkFullNode({ membership }: NodeContext): void {
  const type = membership.status().network?.certificate.nodeType
  if (type !== undefined && keepsState(type)) return
  throw new KeyValueDeniedError(`the etcd API needs a full node, and this one is of type ${type}`)
}
