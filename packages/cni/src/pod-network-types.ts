import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import type { Cluster, Machine } from './core/cluster.ts'

export interface PodNetworkDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly logger?: Logger
}

/** What Kubernetes was told. */
export interface RuntimeInit {
  /** The ranges of all machines lie in it: `--cluster-cidr`. */
  readonly clusterRange: string
  /** `--service-cluster-ip-range`. Only machines and pods reach it. @default it is not closed */
  readonly serviceRange?: string | undefined
  /** Where the container runtime finds plugins. @default '/opt/cni/bin' */
  readonly pluginFolder?: string | undefined
  /** Where it finds their configuration. @default '/etc/cni/net.d' */
  readonly configFolder?: string | undefined
}

export interface PodNetworkInit extends RuntimeInit {
  readonly self: NodeId
  /** Private, for the addresses that pods have, and the socket of the shim. */
  readonly folder: string
}

/** Something of the machine that keeps packets from pods. New pods are taken all the same. */
export interface PodNetworkFault {
  readonly name: string
  readonly message: string
  /** What to do. */
  readonly fix: string
}

export interface PodNetworkStatus {
  /** Why it takes no pods, or does not follow the cluster; none: all is well. */
  readonly trouble: string | undefined
  /** Present if this is all that `trouble` tells of. */
  readonly fault?: PodNetworkFault
  /** How many have an address here. */
  readonly pods: number
  /** The other machines. */
  readonly machines: readonly { readonly node: NodeId; readonly isReached: boolean }[]
}

/** The network of the pods of one machine. Disposing of it is `stop`. */
export interface PodNetwork extends AsyncDisposable {
  /** Serves the pods that an earlier run has left. New ones need an `update` first. */
  start(): Promise<void>
  /**
   * Call it once all lists are read, and after each change, however often: the latest counts.
   * Resolves when that is in force, or `status` says why not. Never rejects.
   */
  update(cluster: Cluster): Promise<void>
  /** The same for the machines alone: for when policies cannot be known. */
  setMachines(machines: readonly Machine[]): Promise<void>
  /**
   * From now on only machines and pods reach these TCP ports of this machine. Before the first
   * call, those of the run before stay closed. Resolves as `update` does.
   *
   * @throws {RangeError} one is no port
   */
  closePorts(ports: readonly number[]): Promise<void>
  status(): PodNetworkStatus
  /** Pods keep their addresses, their policies and their way out, but reach no other machine. */
  stop(): Promise<void>
  /**
   * Stops, and removes all that it or an earlier run has made on this machine: for when its pods
   * are gone. Forwarding is turned off if it was off before.
   */
  remove(): Promise<void>
}
