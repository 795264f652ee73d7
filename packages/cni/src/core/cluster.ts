/** What the network needs to know of Kubernetes: the fields that it reads, as the API has them. */
import type { NodeId } from '@mycelium/interface'

/** A Node of Kubernetes. */
export interface Machine {
  /** The member that runs it. Pods of its range are believed to be there, so vouch for it. */
  readonly node: NodeId
  /** Its `spec.podCIDR`, as `10.42.1.0/24`. */
  readonly podRange: string
  /** Its own, as `InternalIP`. Pods of other machines reach them through the links too. */
  readonly addresses?: readonly string[] | undefined
  /**
   * Passes packets on between machines that do not reach each other. It can read those, and is
   * believed when it says whose they are.
   */
  readonly isHub?: boolean | undefined
}

export type Labels = Readonly<Record<string, string>>

export interface Metadata {
  readonly name: string
  readonly namespace?: string | undefined
  readonly labels?: Labels | undefined
}

export interface Namespace {
  readonly metadata: Metadata
}

export interface ContainerPort {
  readonly name?: string
  readonly containerPort: number
  readonly protocol?: string
}

export interface Container {
  readonly ports?: readonly ContainerPort[]
}

export interface Pod {
  readonly metadata: Metadata
  readonly spec?: {
    readonly hostNetwork?: boolean
    readonly containers?: readonly Container[]
    readonly initContainers?: readonly Container[]
  }
  readonly status?: { readonly phase?: string; readonly podIP?: string }
}

export interface LabelSelector {
  readonly matchLabels?: Labels
  readonly matchExpressions?: readonly {
    readonly key: string
    readonly operator: string
    readonly values?: readonly string[]
  }[]
}

export interface PolicyPeer {
  readonly podSelector?: LabelSelector
  readonly namespaceSelector?: LabelSelector
  readonly ipBlock?: { readonly cidr: string; readonly except?: readonly string[] }
}

export interface PolicyPort {
  readonly protocol?: string
  readonly port?: number | string
  readonly endPort?: number
}

/** `from` is that of ingress, `to` that of egress. */
export interface PolicyRule {
  readonly from?: readonly PolicyPeer[]
  readonly to?: readonly PolicyPeer[]
  readonly ports?: readonly PolicyPort[]
}

export interface NetworkPolicy {
  readonly metadata: Metadata
  readonly spec?: {
    readonly podSelector?: LabelSelector
    readonly policyTypes?: readonly string[]
    readonly ingress?: readonly PolicyRule[]
    readonly egress?: readonly PolicyRule[]
  }
}

/** Of all machines and namespaces. */
export interface Cluster {
  /** Those that have a range, this one among them. */
  readonly machines: readonly Machine[]
  readonly policies: readonly NetworkPolicy[]
  /** These two are not read while there is no policy. */
  readonly pods: readonly Pod[]
  readonly namespaces: readonly Namespace[]
  /** Its policies are not known yet: machines reach each other, and new pods wait. */
  readonly isPartial?: boolean
}
