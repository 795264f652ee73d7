/** Compiles NetworkPolicies (networking.k8s.io/v1) into address rules for one machine's pods. */
import { parseIpv4Lenient } from '@mycelium/interface/ipv4'
import { type Attachment, isPort, type Protocol, protocolOf } from './attachment.ts'
import type {
  Cluster,
  Labels,
  LabelSelector,
  Metadata,
  NetworkPolicy,
  Pod,
  PolicyPeer,
  PolicyPort,
  PolicyRule,
} from './cluster.ts'
import { EVERYWHERE, isIn, merge, parseRange, type Range, without } from './ipv4.ts'

/** Traffic that a policy allows. */
export interface Allowance {
  /** The remote addresses. The list is sorted and never empty. */
  readonly ranges: readonly Range[]
  /** The destination protocol and ports. If absent, all protocols are allowed. */
  readonly to?: { readonly protocol: Protocol; readonly ports: Range }
}

/** The allow lists of one pod. An undefined list allows everything, and an empty one nothing. */
export interface Isolation {
  readonly address: number
  readonly ingress: readonly Allowance[] | undefined
  readonly egress: readonly Allowance[] | undefined
}

type Direction = 'Ingress' | 'Egress'
type Objects = Omit<Cluster, 'machines'>

const ALL_PORTS: Range = [0, 65_535]

/** Computes the allow lists of the local pods. The result is empty if there is no policy. */
export function isolate(objects: Objects, attachments: readonly Attachment[]): Isolation[] {
  if (objects.policies.length === 0) return []
  const pods = new Map(objects.pods.map((pod) => [keyOf(pod.metadata), pod]))
  const reader = new RuleReader(objects, attachments, pods)
  return attachments.map((attachment) => {
    const pod = pods.get(keyOf(attachment))
    const near = objects.policies.filter((one) => one.metadata.namespace === attachment.namespace)
    const allowed = (direction: Direction): Allowance[] | undefined => {
      const policies = near.filter((policy) => typesOf(policy).includes(direction))
      // The kubelet saw the pod before we did. Deny traffic, since any policy may select it.
      if (!pod) return policies.length > 0 ? [] : undefined
      const selecting = policies.filter(({ spec }) =>
        selects(spec?.podSelector, pod.metadata.labels),
      )
      if (selecting.length === 0) return undefined
      return selecting.flatMap((policy) => reader.allowancesOf(policy, direction, pod))
    }
    return { address: attachment.address, ingress: allowed('Ingress'), egress: allowed('Egress') }
  })
}

const keyOf = ({ namespace, name }: Metadata): string => `${namespace}/${name}`

function typesOf({ spec }: NetworkPolicy): readonly string[] {
  if (spec?.policyTypes?.length) return spec.policyTypes
  return spec?.egress?.length ? ['Ingress', 'Egress'] : ['Ingress']
}

function selects(selector: LabelSelector = {}, labels: Labels = {}): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const isThere = Object.hasOwn(labels, key)
      const isListed = values.some((value) => value === labels[key])
      const verdicts = { In: isListed, NotIn: !isListed, Exists: isThere, DoesNotExist: !isThere }
      return verdicts[operator as keyof typeof verdicts] === true
    })
  )
}

/** Returns the port numbers that a pod declares under a port name. */
function portsNamed({ spec }: Pod, name: string, protocol: Protocol): number[] {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
    .flatMap(({ ports = [] }) => ports)
    .filter((port) => port.name === name && protocolOf(port.protocol) === protocol)
    .map(({ containerPort }) => containerPort)
    .filter(isPort)
}

class RuleReader {
  readonly #podAt = new Map<number, Pod>()
  readonly #namespaces: ReadonlyMap<string | undefined, Metadata>
  /** Caches the peer ranges of a rule, which are the same for all pods that its policy selects. */
  readonly #known = new Map<readonly PolicyPeer[], Map<string | undefined, readonly Range[]>>()

  constructor(objects: Objects, local: readonly Attachment[], pods: ReadonlyMap<string, Pod>) {
    this.#namespaces = new Map(objects.namespaces.map(({ metadata }) => [metadata.name, metadata]))
    for (const pod of objects.pods) {
      const address = parseIpv4Lenient(pod.status?.podIP ?? '')
      // A finished pod still reports its address, which may have been reused.
      const hasEnded = pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed'
      if (address !== undefined && !hasEnded && !pod.spec?.hostNetwork)
        this.#podAt.set(address, pod)
    }
    for (const attachment of local) {
      const pod = pods.get(keyOf(attachment))
      if (pod) this.#podAt.set(attachment.address, pod)
      else this.#podAt.delete(attachment.address)
    }
  }

  allowancesOf({ metadata, spec }: NetworkPolicy, direction: Direction, pod: Pod): Allowance[] {
    const isIngress = direction === 'Ingress'
    return ((isIngress ? spec?.ingress : spec?.egress) ?? []).flatMap((rule: PolicyRule) => {
      const ranges = this.#rangesOf(isIngress ? rule.from : rule.to, metadata.namespace)
      if (ranges.length === 0) return []
      if (!rule.ports?.length) return [{ ranges }]
      return rule.ports.flatMap((port) => this.#atPort(port, ranges, isIngress ? pod : undefined))
    })
  }

  /**
   * Resolves one port of a rule.
   * @param target - the pod that defines named ports. If undefined, each pod in `ranges` defines
   * its own.
   */
  #atPort(given: PolicyPort, ranges: readonly Range[], target: Pod | undefined): Allowance[] {
    const { port, endPort = port } = given
    const protocol = protocolOf(given.protocol)
    if (protocol === undefined) return []
    const allow = (ports: Range, at = ranges): Allowance => ({
      ranges: at,
      to: { protocol, ports },
    })
    if (port === undefined) return [allow(ALL_PORTS)]
    if (typeof port !== 'string')
      return isPort(port) && isPort(endPort) && port <= endPort ? [allow([port, endPort])] : []
    if (target) return portsNamed(target, port, protocol).map((number) => allow([number, number]))
    const found = [...this.#podAt]
      .flatMap(([address, pod]) => portsNamed(pod, port, protocol).map((at) => ({ address, at })))
      .filter(({ address }) => ranges.some((range) => isIn(range, address)))
    return [...Map.groupBy(found, ({ at }) => at)].map(([at, pods]) =>
      allow([at, at], merge(pods.map(({ address }) => [address, address]))),
    )
  }

  #rangesOf(peers: readonly PolicyPeer[] | undefined, home: string | undefined): readonly Range[] {
    if (!peers?.length) return [EVERYWHERE]
    const known = this.#known.get(peers) ?? new Map<string | undefined, readonly Range[]>()
    const ranges = known.get(home) ?? merge(peers.flatMap((peer) => this.#ofPeer(peer, home)))
    this.#known.set(peers, known.set(home, ranges))
    return ranges
  }

  #ofPeer({ ipBlock, namespaceSelector, podSelector }: PolicyPeer, home?: string): Range[] {
    if (ipBlock) {
      const range = parseRange(ipBlock.cidr)
      const holes = (ipBlock.except ?? []).map(parseRange).filter((hole) => hole !== undefined)
      return range ? without(range, holes) : []
    }
    if (!namespaceSelector && !podSelector) return []
    const isMeant = (name: string | undefined): boolean => {
      if (!namespaceSelector) return name === home
      const namespace = this.#namespaces.get(name)
      return namespace !== undefined && selects(namespaceSelector, namespace.labels)
    }
    return [...this.#podAt]
      .filter(
        ([, { metadata }]) => isMeant(metadata.namespace) && selects(podSelector, metadata.labels),
      )
      .map(([address]) => [address, address])
  }
}
