/** The fields of Kubernetes API objects that the pod network reads. */
import type { NodeId } from '@mycelium/interface'

/** A Kubernetes Node. */
export interface Machine {
  /** The network member that runs it. The caller must verify this: it is trusted with the range. */
  readonly node: NodeId
  /** The Node's `spec.podCIDR`, such as `10.42.1.0/24`. */
  readonly podRange: string
  /**
   * The Node's `InternalIP` addresses. Pods on other machines also reach them through the links.
   */
  readonly addresses?: readonly string[] | undefined
  /**
   * True if the machine relays packets between machines that cannot reach each other. A hub can
   * read those packets, and is trusted about their source.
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

/** An ingress rule, which has `from`, or an egress rule, which has `to`. */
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

/** A snapshot of the whole cluster, across all machines and namespaces. */
export interface Cluster {
  /** The machines that have a pod range, including this one. */
  readonly machines: readonly Machine[]
  readonly policies: readonly NetworkPolicy[]
  /** `pods` and `namespaces` are read only if there is a policy. */
  readonly pods: readonly Pod[]
  readonly namespaces: readonly Namespace[]
  /** True while the policies are unknown. Machines reach each other, but new pods must wait. */
  readonly isPartial?: boolean
}
