import type { CniOfNode } from '@mycelium/cni/component'
import type { Links, NodeContext } from '@mycelium/component'
import type { CsiOfNode } from '@mycelium/csi/component'
import type { EtcdOfNode } from '@mycelium/etcd/component'
import type { PrimaryState } from '@mycelium/spores/component'
import type { Machine } from '../core/roster.ts'

export type Context = NodeContext & Links & PrimaryState & EtcdOfNode & CniOfNode & CsiOfNode

/** What `enable` has settled for this machine. */
export interface Enabled extends Machine {
  /** The folder of the stock programs; absent: K3s. */
  readonly binaries?: string | undefined
  /** Of a server: all that reach the machine reach its API. */
  readonly isExposed?: boolean | undefined
}
