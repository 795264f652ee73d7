/** Handles StatefulSets and Deployments that are annotated as endomycetes. */
import { GROUP, SERVICE_TYPE } from '../constants.ts'
import { peerService } from './endomycete.ts'
import type { KubernetesObject, Labels } from './objects.ts'

interface Port {
  readonly containerPort: number
  readonly protocol?: string
}

export interface Annotated extends KubernetesObject {
  readonly spec?: {
    readonly selector?: { readonly matchLabels?: Labels } | null
    readonly serviceName?: string
    readonly template?: {
      readonly metadata?: { readonly labels?: Labels }
      readonly spec?: { readonly containers?: readonly { readonly ports?: readonly Port[] }[] }
    }
  }
}

const serviceNameOf = (name: string): string => `${name}-spore`

/** Returns a JSON Patch (RFC 6902) that adds the required fields and the operator's label. */
export function defaultsOf({ kind, metadata, spec }: Annotated): object[] {
  if (metadata.annotations?.[SERVICE_TYPE] !== 'endomycete' || !spec?.template) return []
  const add = (path: string, value: unknown) => ({ op: 'add', path, value })
  const patch = [add('/metadata/labels', { ...metadata.labels, [SERVICE_TYPE]: 'endomycete' })]
  // An object with `generateName` has no name yet.
  if (!metadata.name) return patch
  if (!spec.selector) {
    // Do not use the template's labels: they may change, and a selector is immutable.
    const matchLabels = { [`${GROUP}/${kind.toLowerCase()}`]: metadata.name }
    const pod = spec.template.metadata
    patch.push(
      add('/spec/selector', { matchLabels }),
      add('/spec/template/metadata', { ...pod, labels: { ...pod?.labels, ...matchLabels } }),
    )
  }
  if (kind === 'StatefulSet' && !spec.serviceName) {
    patch.push(add('/spec/serviceName', serviceNameOf(metadata.name)))
  }
  return patch
}

/** Returns the Service that publishes a workload's pods, unless only expressions select them. */
export function sporeOf(workload: Annotated): KubernetesObject | undefined {
  const { metadata, spec } = workload
  const selector = spec?.selector?.matchLabels
  if (selector === undefined) return undefined
  const named = (spec?.template?.spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports)
    .map(({ containerPort: port, protocol = 'TCP' }) => {
      return { name: `${protocol.toLowerCase()}-${port}`, port, protocol }
    })
  const ports = [...new Map(named.map((port) => [port.name, port])).values()]
  return peerService(workload, serviceNameOf(metadata.name), { selector, ports, isSpore: true })
}
