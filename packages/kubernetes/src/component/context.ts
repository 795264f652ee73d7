import type { CniOfNode } from '@mycelium/cni/component'
import type { Links, NodeContext, StateService } from '@mycelium/component'
import type { CsiOfNode } from '@mycelium/csi/component'
import type { EtcdOfNode } from '@mycelium/etcd/component'
import type { TasksOfNode } from '@mycelium/tasks/component'
import type { Machine } from '../core/roster.ts'

export type Context = NodeContext &
  Links &
  StateService &
  EtcdOfNode &
  CniOfNode &
  CsiOfNode &
  TasksOfNode

/** The settings with which `enable` has added this machine. */
export interface Enabled extends Machine {
  /** The directory of the upstream Kubernetes binaries. If absent, K3s is used. */
  readonly binaries?: string | undefined
  /** True if this server's API is open to every host that can reach the machine. */
  readonly isExposed?: boolean | undefined
}
