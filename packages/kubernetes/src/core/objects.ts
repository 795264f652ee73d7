/** The common fields of Kubernetes objects, and their API paths. */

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

/** An object as it appears in a list, where items may omit their kind. */
export interface Resource {
  readonly metadata: Metadata
}

export interface KubernetesObject extends Resource {
  readonly apiVersion: string
  readonly kind: string
  readonly [field: string]: unknown
}

/** Returns `namespace/name`, or only the name for a cluster-scoped object. */
export function keyOf({ namespace, name }: Pick<Metadata, 'name' | 'namespace'>): string {
  return namespace === undefined ? name : `${namespace}/${name}`
}

/** Returns the API path of an object's collection. The plural is guessed by English rules. */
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

/** Returns the metadata for an object that Kubernetes deletes with its owner. */
export function ownedBy(owner: KubernetesObject, name: string, labels: Labels): Metadata {
  const { apiVersion, kind, metadata } = owner
  const reference = { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? '' }
  const ownerReferences = [{ ...reference, controller: true }]
  return { name, namespace: metadata.namespace, labels, ownerReferences }
}
