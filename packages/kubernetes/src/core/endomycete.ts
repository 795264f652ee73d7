/** Translates an `EndomyceteService` into standard Kubernetes objects. */
import { GROUP, SERVICE_TYPE, SPORE_LABEL } from '../constants.ts'
import type { WithConditions, Verdict } from './conditions.ts'
import { type KubernetesObject, type Labels, ownedBy, type Resource } from './objects.ts'

/** A pod label of at most 63 characters holds the StatefulSet's name plus 11 more. */
const NAME_LENGTH_MAX = 52

interface Container {
  readonly image?: string
  readonly env?: readonly object[]
}

interface Part {
  readonly name: string
  readonly replicas: number
  readonly placement?: 'anti-affinity' | 'distributed' | 'one-per-node'
  readonly image?: string
  readonly template?: {
    readonly metadata?: { readonly labels?: Labels }
    readonly spec?: { readonly containers?: readonly Container[] }
  }
  readonly volumeClaimTemplates?: readonly object[]
}

export interface Endomycete extends WithConditions {
  readonly spec: {
    readonly image?: string
    readonly distributionStrategy?: { readonly type: string }
    readonly serviceSpore?: {
      readonly enabled?: boolean
      readonly discoveryPorts?: readonly number[]
      readonly healthEndpoint?: string
    }
    readonly deployments: readonly Part[]
  }
}

/** The observed state of a StatefulSet or a Deployment. */
export interface Workload extends Resource {
  readonly spec?: { readonly replicas?: number }
  readonly status?: {
    readonly observedGeneration?: number
    readonly readyReplicas?: number
    readonly updatedReplicas?: number
  }
}

/** Returns why the resource is invalid, or undefined if it is valid. */
export function faultOf(owner: Endomycete): Verdict | undefined {
  const { image, deployments, distributionStrategy } = owner.spec
  const bare = deployments.filter(
    (part) => !(part.template?.spec?.containers?.[0]?.image ?? part.image ?? image),
  )
  if (bare.length > 0) {
    const names = bare.map(({ name }) => name).join(', ')
    const fix = 'set spec.image, or image in each of spec.deployments'
    return { reason: 'NoImage', message: `no image is named for ${names}: ${fix}` }
  }
  const long = deployments.map((part) => nameOf(owner, part)).find(isTooLong)
  if (long !== undefined) {
    return { reason: 'Invalid', message: `${long} has more than ${NAME_LENGTH_MAX} characters` }
  }
  const hasClaims = deployments.some((part) => part.volumeClaimTemplates)
  if (hasClaims && distributionStrategy?.type === 'standard-kubernetes') {
    const message = 'standard-kubernetes makes Deployments, which have no volumeClaimTemplates'
    return { reason: 'Invalid', message }
  }
  return undefined
}

/** Returns a Service and a workload for each of the resource's deployments. */
export function planEndomycete(owner: Endomycete): KubernetesObject[] {
  const { serviceSpore, distributionStrategy } = owner.spec
  const ports = (serviceSpore?.discoveryPorts ?? []).map((port) => ({ name: `tcp-${port}`, port }))
  return owner.spec.deployments.flatMap((part) => {
    const name = nameOf(owner, part)
    const selector = {
      [`${GROUP}/service`]: owner.metadata.name,
      [`${GROUP}/deployment`]: part.name,
    }
    const labels = { ...selector, [SERVICE_TYPE]: 'endomycete' }
    const spec = {
      replicas: part.replicas,
      selector: { matchLabels: selector },
      template: templateOf(owner, part, selector),
    }
    const workload = { apiVersion: 'apps/v1', metadata: ownedBy(owner, name, labels) }
    const { volumeClaimTemplates } = part
    const stateful = { serviceName: name, podManagementPolicy: 'Parallel', volumeClaimTemplates }
    return [
      peerService(owner, name, { selector, ports, isSpore: serviceSpore?.enabled === true }),
      distributionStrategy?.type === 'standard-kubernetes'
        ? { ...workload, kind: 'Deployment', spec }
        : { ...workload, kind: 'StatefulSet', spec: { ...spec, ...stateful } },
    ]
  })
}

/**
 * Returns a headless Service that includes unready pods: peers must find each other to get ready.
 */
export function peerService(
  owner: KubernetesObject,
  name: string,
  init: { readonly selector: Labels; readonly ports: readonly object[]; readonly isSpore: boolean },
): KubernetesObject {
  const { selector, ports, isSpore } = init
  const labels = { [SERVICE_TYPE]: 'endomycete', ...(isSpore && { [SPORE_LABEL]: 'true' }) }
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: ownedBy(owner, name, labels),
    spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector, ports },
  }
}

export function readinessOf(workloads: readonly Workload[]): Verdict {
  let [ready, wanted, isDone] = [0, 0, true]
  for (const { metadata, spec, status } of workloads) {
    const { readyReplicas = 0, updatedReplicas = 0, observedGeneration } = status ?? {}
    const { replicas = 0 } = spec ?? {}
    ready += Math.min(readyReplicas, replicas)
    wanted += replicas
    isDone &&= observedGeneration === metadata.generation && updatedReplicas >= replicas
  }
  const reason = isDone && ready === wanted ? 'Available' : 'Progressing'
  return { reason, message: `${ready} of ${wanted} pods are ready` }
}

const isTooLong = (name: string): boolean => name.length > NAME_LENGTH_MAX
const nameOf = ({ metadata }: Endomycete, { name }: Part): string => `${metadata.name}-${name}`

/** Returns a pod template. The user's fields override the derived ones. */
function templateOf(owner: Endomycete, part: Part, selector: Labels): object {
  const { distributionStrategy = {}, serviceSpore, image } = owner.spec
  const { discoveryPorts = [], healthEndpoint: path } = serviceSpore ?? {}
  const [port] = discoveryPorts
  const { metadata, spec } = part.template ?? {}
  const [first, ...others] = spec?.containers ?? []
  const main = {
    name: 'main',
    image: part.image ?? image,
    ports: discoveryPorts.map((containerPort) => ({ containerPort })),
    ...(path !== undefined && port && { readinessProbe: { httpGet: { path, port } } }),
    ...first,
    env: [
      { name: 'ENDOMYCETE_PEERS', value: `${nameOf(owner, part)}.${owner.metadata.namespace}.svc` },
      { name: 'ENDOMYCETE_STRATEGY', value: JSON.stringify(distributionStrategy) },
      ...(Array.isArray(first?.env) ? (first.env as readonly object[]) : []),
    ],
  }
  return {
    metadata: { ...metadata, labels: { ...metadata?.labels, ...selector } },
    spec: { ...placementOf(part, selector), ...spec, containers: [main, ...others] },
  }
}

function placementOf({ placement }: Part, matchLabels: Labels): object {
  if (placement === undefined) return {}
  const term = { labelSelector: { matchLabels }, topologyKey: 'kubernetes.io/hostname' }
  const apart = (podAntiAffinity: object) => ({ affinity: { podAntiAffinity } })
  switch (placement) {
    case 'one-per-node':
      return apart({ requiredDuringSchedulingIgnoredDuringExecution: [term] })
    case 'anti-affinity': {
      const terms = [{ weight: 100, podAffinityTerm: term }]
      return apart({ preferredDuringSchedulingIgnoredDuringExecution: terms })
    }
    case 'distributed': {
      const spread = { ...term, maxSkew: 1, whenUnsatisfiable: 'ScheduleAnyway' }
      return { topologySpreadConstraints: [spread] }
    }
  }
}
