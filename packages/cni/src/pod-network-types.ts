import type { BulkChannelProvider, Clock, Logger, NodeId } from '@mycelium/interface'
import type { Cluster, Machine } from './core/cluster.ts'

export interface PodNetworkDeps {
  readonly channels: BulkChannelProvider
  readonly clock: Clock
  readonly logger?: Logger
}

/** The network settings that Kubernetes and its container runtime were started with. */
export interface RuntimeInit {
  /** The range that contains all machines' pod ranges: `--cluster-cidr`. */
  readonly clusterRange: string
  /**
   * The `--service-cluster-ip-range`, which only machines and pods may reach.
   * @default the range is not closed to the outside
   */
  readonly serviceRange?: string | undefined
  /** Where the container runtime finds plugins. @default '/opt/cni/bin' */
  readonly pluginFolder?: string | undefined
  /**
   * Where the container runtime finds plugin configuration.
   * @default '/etc/cni/net.d'
   */
  readonly configFolder?: string | undefined
}

export interface PodNetworkInit extends RuntimeInit {
  readonly self: NodeId
  /** A private directory for the allocated pod addresses and the shim's socket. */
  readonly folder: string
}

/** A problem on the machine that keeps packets from pods. New pods are still accepted. */
export interface PodNetworkFault {
  readonly name: string
  readonly message: string
  /** Advice on how to fix the problem. */
  readonly fix: string
}

export interface PodNetworkStatus {
  /** Why the network accepts no pods or lags behind the cluster. Undefined if it is healthy. */
  readonly trouble: string | undefined
  /** Present if `trouble` describes only this fault. */
  readonly fault?: PodNetworkFault
  /** The number of pods that have an address on this machine. */
  readonly pods: number
  /** The other machines. */
  readonly machines: readonly { readonly node: NodeId; readonly isReached: boolean }[]
}

/** An IPv4 address and a TCP port that lead pods to a server on their own machine. */
export interface PodRedirect {
  readonly address: string
  readonly port: number
  readonly localAddress: string
  readonly localPort: number
}

/** The pod network of one machine. Disposing of it calls `stop`. */
export interface PodNetwork extends AsyncDisposable {
  /** Starts serving the pods of an earlier run. New pods are accepted only after an `update`. */
  start(): Promise<void>
  /**
   * Applies a cluster snapshot. Call it once all lists are read, and after each change; calls are
   * coalesced and the latest wins. Resolves when the snapshot is in force or `status` says why not.
   * Never rejects.
   */
  update(cluster: Cluster): Promise<void>
  /** Like `update`, but for the machines only. Use it when the policies are unavailable. */
  setMachines(machines: readonly Machine[]): Promise<void>
  /**
   * Restricts these TCP ports of this machine to cluster machines and pods. Until the first call,
   * the ports of the previous run stay closed. Resolves as `update` does.
   *
   * @throws {RangeError} if a port is invalid
   */
  closePorts(ports: readonly number[]): Promise<void>
  /**
   * Replaces the redirects, to which no network policy applies. The server sees the pod's own
   * address. Resolves as `update` does.
   *
   * @throws {RangeError} if an address or a port is invalid
   */
  redirect(redirects: readonly PodRedirect[]): Promise<void>
  /** Returns the pod on this machine that has an address. A pod cannot send from another's. */
  podAt(address: string): { readonly namespace: string; readonly name: string } | undefined
  status(): PodNetworkStatus
  /**
   * Stops the network. Pods keep their addresses, policies and egress, but reach no other machine.
   */
  stop(): Promise<void>
  /**
   * Stops, and removes everything that this or an earlier run created on this machine. Call it when
   * the pods are gone. Forwarding is turned off if it was off before.
   */
  remove(): Promise<void>
}
