import { messageOf } from '@mycelium/interface/errors'
import { GROUP, SERVICE_TYPE } from '../constants.ts'
import { type Annotated, sporeOf } from '../core/annotated.ts'
import type { Verdict } from '../core/conditions.ts'
import {
  type Endomycete,
  faultOf,
  planEndomycete,
  readinessOf,
  type Workload,
} from '../core/endomycete.ts'
import {
  controllerOf,
  keyOf,
  type KubernetesObject,
  pathOf,
  type Resource,
} from '../core/objects.ts'
import { statusOf } from '../errors.ts'
import type { Followed } from '../follow.ts'
import { type OperatorDeps, Reconciler, writeCondition } from './reconciler.ts'

/**
 * The retry delay after a refusal, since a quota or a conflicting object may go without an event.
 */
const AGAIN_MS = 10_000
/** Statuses that mean the object is rejected. Server-side apply returns 500 for a wrong type. */
const REFUSALS = [400, 403, 422, 500]

const OURS = `labelSelector=${encodeURIComponent(`${SERVICE_TYPE}=endomycete`)}`
const KINDS = [
  { apiVersion: 'v1', kind: 'Service', path: '/api/v1/services' },
  { apiVersion: 'apps/v1', kind: 'StatefulSet', path: '/apis/apps/v1/statefulsets' },
  { apiVersion: 'apps/v1', kind: 'Deployment', path: '/apis/apps/v1/deployments' },
]

/**
 * Reconciles each `EndomyceteService` into workloads and Services, and each annotated workload into
 * a Service, until `signal` aborts. Never rejects. Only one should run at a time.
 */
export async function tendEndomycetes(
  deps: OperatorDeps,
  { signal }: { readonly signal: AbortSignal },
): Promise<void> {
  await new Endomycetes(deps, signal).run()
}

class Endomycetes {
  readonly #deps: OperatorDeps
  readonly #signal: AbortSignal
  readonly #reconciler: Reconciler
  readonly #owners: Followed<Endomycete>
  /** The managed objects, by kind. */
  readonly #objects: ReadonlyMap<string, Followed<Resource>>

  constructor(deps: OperatorDeps, signal: AbortSignal) {
    this.#deps = deps
    this.#signal = signal
    this.#reconciler = new Reconciler(deps, signal)
    const follow = <Item extends Resource>(kind: string, path: string): Followed<Item> =>
      this.#reconciler.follow<Item>(path, (item) => {
        const owner = controllerOf(item) ?? { kind, name: item.metadata.name }
        return `${owner.kind} ${keyOf({ ...item.metadata, name: owner.name })}`
      })
    this.#owners = follow('EndomyceteService', `/apis/${GROUP}/v1/endomyceteservices`)
    this.#objects = new Map(KINDS.map(({ kind, path }) => [kind, follow(kind, `${path}?${OURS}`)]))
  }

  async run(): Promise<void> {
    await this.#reconciler.run(async (due) => {
      const [kind = '', key = ''] = due.split(' ')
      return await (kind === 'EndomyceteService' ? this.#reconcile(key) : this.#publish(kind, key))
    })
  }

  async #reconcile(key: string): Promise<number | undefined> {
    const owner = this.#owners.items.get(key)
    if (!owner || owner.metadata.deletionTimestamp) return undefined
    const verdict = faultOf(owner) ?? (await this.#make(owner, planEndomycete(owner)))
    await writeCondition(this.#deps.client, owner, verdict, this.#signal)
    return verdict.reason === 'Refused' ? AGAIN_MS : undefined
  }

  async #publish(kind: string, key: string): Promise<number | undefined> {
    const found = kind === 'Service' ? undefined : this.#objects.get(kind)?.items.get(key)
    if (!found || found.metadata.deletionTimestamp || controllerOf(found)) return undefined
    const workload: Annotated = { ...found, apiVersion: 'apps/v1', kind }
    const service = sporeOf(workload)
    const { reason, message } = await this.#make(workload, service ? [service] : [])
    if (reason === 'Refused') throw new Error(message)
    return undefined
  }

  /** Applies the wanted objects of an owner, and deletes its other objects. */
  async #make(owner: Resource, wanted: readonly KubernetesObject[]): Promise<Verdict> {
    const { client } = this.#deps
    const options = { signal: this.#signal }
    const owned = this.#ownedBy(owner)
    const workloads: Workload[] = []
    for (const object of wanted) {
      const path = pathOf(object)
      const there = owned.delete(path) ? undefined : await client.find<Resource>(path, options)
      if (there && controllerOf(there)?.uid !== owner.metadata.uid) {
        const message = `there is another ${object.kind} with the name ${object.metadata.name}`
        return { reason: 'Refused', message }
      }
      try {
        const made = await client.apply<Workload>(object, options)
        if (object.kind !== 'Service') workloads.push(made)
      } catch (error) {
        if (!REFUSALS.includes(statusOf(error) ?? 0)) throw error
        return { reason: 'Refused', message: messageOf(error) }
      }
    }
    for (const [path, uid] of owned) {
      await client.delete(path, { ...options, body: { preconditions: { uid } } })
    }
    return readinessOf(workloads)
  }

  /** Returns the UIDs of an owner's objects, by API path. */
  #ownedBy(owner: Resource): Map<string, string | undefined> {
    const owned = new Map<string, string | undefined>()
    for (const { apiVersion, kind } of KINDS) {
      for (const item of this.#objects.get(kind)?.items.values() ?? []) {
        if (controllerOf(item)?.uid !== owner.metadata.uid) continue
        owned.set(pathOf({ apiVersion, kind, metadata: item.metadata }), item.metadata.uid)
      }
    }
    return owned
  }
}
