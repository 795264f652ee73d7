/**
 * Scales CoreDNS to one pod per machine in a K3s cluster, which starts with a single one. K3s'
 * manifest sets no replica count, so it leaves ours alone, and it spreads the pods evenly over the
 * Nodes.
 */
import type { Resource } from '../core/objects.ts'
import { statusOf } from '../errors.ts'
import { type OperatorDeps, Reconciler } from './reconciler.ts'

const DEPLOYMENTS = '/apis/apps/v1/namespaces/kube-system/deployments'
const SERVICES = '/api/v1/namespaces/kube-system/services'
const OF_DNS = `labelSelector=${encodeURIComponent('k8s-app=kube-dns')}`
/** The annotation in which K3s records the manifest that an object comes from. */
const MANIFEST = 'objectset.rio.cattle.io/owner-name'
/** Prefer the local DNS pod, or some queries would go to a failed machine until it is fenced. */
const TRAFFIC = 'PreferSameNode'
const UNPROCESSABLE = 422

interface DnsObject extends Resource {
  readonly spec?: { readonly replicas?: number; readonly trafficDistribution?: string }
}

/**
 * Scales CoreDNS until `signal` aborts. It ignores a DNS server that is not K3s' own. Never
 * rejects.
 */
export async function spreadClusterDns(deps: OperatorDeps, signal: AbortSignal): Promise<void> {
  const reconciler = new Reconciler(deps, signal)
  const follow = (path: string) => reconciler.follow<DnsObject>(path, () => 'cluster DNS').items
  const nodes = follow('/api/v1/nodes')
  const deployments = follow(`${DEPLOYMENTS}?${OF_DNS}`)
  const services = follow(`${SERVICES}?${OF_DNS}`)
  const patch = (path: string, { metadata }: Resource, spec: object) =>
    deps.client.patch(`${path}/${metadata.name}`, { spec }, { signal })
  await reconciler.run(async () => {
    const replicas = Math.max(1, nodes.size)
    for (const deployment of [...deployments.values()].filter(isOfK3s)) {
      if (deployment.spec?.replicas !== replicas) await patch(DEPLOYMENTS, deployment, { replicas })
    }
    for (const service of [...services.values()].filter(isOfK3s)) {
      if (service.spec?.trafficDistribution !== undefined) continue
      await patch(SERVICES, service, { trafficDistribution: TRAFFIC }).catch((error: unknown) => {
        // Kubernetes before 1.34 does not know this value.
        if (statusOf(error) !== UNPROCESSABLE) throw error
      })
    }
    return undefined
  })
}

const isOfK3s = ({ metadata }: Resource): boolean => metadata.annotations?.[MANIFEST] === 'coredns'
