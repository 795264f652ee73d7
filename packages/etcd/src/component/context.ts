import { NEEDS_FULL_NODE, type NodeContext } from '@mycelium/component'
import { KeyValueDeniedError } from '@mycelium/interface'
import type { WithKeySpaces } from '@mycelium/spores'
import { keepsState, type PrimaryState } from '@mycelium/spores/component'

export type EtcdContext = NodeContext & PrimaryState & WithKeySpaces

/** The names of the key spaces. They are stored, so never change one. */
export const SPACES = {
  users: 'etcd',
  clients: 'etcd-clients',
  kubernetes: 'kubernetes',
  kubernetesSecrets: 'kubernetes-secrets',
} as const

/** @throws {KeyValueDeniedError} if this type of node never replicates the shared state */
export function checkFullNode({ membership }: NodeContext): void {
  const type = membership.status().network?.certificate.nodeType
  if (type !== undefined && keepsState(type)) return
  throw new KeyValueDeniedError(`the etcd API needs a full node, and this one is of type ${type}`, {
    remedy: NEEDS_FULL_NODE,
  })
}
