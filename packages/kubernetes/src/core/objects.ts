/** What all objects of Kubernetes have, and where they lie in its API. */

export type Labels = Readonly<Record<string, string>>

export interface OwnerReference {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly uid: string
  readonly controller?: boolean
}

export interface Metadata {
  readonly name: string
  readonly namespace?: string | undefined
  readonly uid?: string | undefined
  readonly resourceVersion?: string | undefined
  readonly generation?: number | undefined
  readonly deletionTimestamp?: string | undefined
  readonly labels?: Labels | undefined
  readonly annotations?: Labels | undefined
  readonly finalizers?: readonly string[] | undefined
  readonly ownerReferences?: readonly OwnerReference[] | undefined
}

/** As in a list, whose items need not name their kind. */
export interface Resource {
  readonly metadata: Metadata
}

export interface KubernetesObject extends Resource {
  readonly apiVersion: string
  readonly kind: string
  readonly [field: string]: unknown
}

/** `namespace/name`, or the name of what is in none. */
export function keyOf({ namespace, name }: Pick<Metadata, 'name' | 'namespace'>): string {
  return namespace === undefined ? name : `${namespace}/${name}`
}

/** Where objects of its kind and namespace are. The plural is guessed, by the rules of English. */
export function collectionOf({ apiVersion, kind, metadata }: KubernetesObject): string {
  const root = apiVersion.includes('/') ? '/apis' : '/api'
  const { namespace } = metadata
  const scope = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`
  const plural = kind
    .toLowerCase()
    .replace(/(ss|x|ch|sh)$/, '$1e')
    .replace(/([^aeiou])y$/, '$1ie')
    .replace(/s?$/, 's')
  return `${root}/${apiVersion}${scope}/${plural}`
}

export function pathOf(object: KubernetesObject): string {
  return `${collectionOf(object)}/${encodeURIComponent(object.metadata.name)}`
}

export function controllerOf({ metadata }: Resource): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller)
}

/** Of an object that Kubernetes deletes with its owner. */
export function ownedBy(owner: KubernetesObject, name: string, labels: Labels): Metadata {
  const { apiVersion, kind, metadata } = owner
  const reference = { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }
  const ownerReferences = [{ ...reference, controller: true }]
  return { name, namespace: metadata.namespace, labels, ownerReferences }
}
