/** What is in the namespaces, as the components declare it. */
import { type NodeContext, NotReadyError } from '@mycelium/component'
import type { Usage } from '@mycelium/component/core'
import {
  joinGuards,
  type NamespacedRecords,
  type RecordGuard,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions } from '@mycelium/interface'

type Deps = SignedRecordStoreDeps & Pick<NodeContext, 'declaredNamespaced'>

export class NamespaceContents {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * Returns the namespaces that have a target of this name. There are several only if a VM has
   * taken the name of a project without a guest. That of the project is then the first.
   */
  async namespacesOf(name: string, options: AbortOptions): Promise<string[]> {
    const kinds = (await this.#declared()).filter(({ spec }) => spec.isTarget)
    const found = await Promise.all(kinds.map((one) => one.namespaceOf(this.#deps, name, options)))
    return [...new Set(found.filter((namespace) => namespace !== undefined))]
  }

  /** Lists all that commands name as their targets, such as projects and VMs. */
  async listTargets(options: AbortOptions): Promise<{ name: string; namespace: string }[]> {
    const kinds = (await this.#declared()).filter(({ spec }) => spec.isTarget)
    return (await Promise.all(kinds.map((one) => one.list(this.#deps, options)))).flat()
  }

  /** Returns a function that tells what a namespace uses of its quota. */
  async readUsage(options: AbortOptions): Promise<(namespace: string) => Usage> {
    const kinds = (await this.#declared()).filter(({ spec }) => 'usageOf' in spec)
    const all = (await Promise.all(kinds.map((one) => one.list(this.#deps, options)))).flat()
    return (namespace) => {
      const own = all.filter((one) => one.namespace === namespace)
      const sum = (key: keyof Usage): number =>
        own.reduce((total, { usage }) => total + (usage?.[key] ?? 0), 0)
      return {
        memoryMebibytes: sum('memoryMebibytes'),
        diskMebibytes: sum('diskMebibytes'),
        projects: sum('projects'),
      }
    }
  }

  /**
   * Returns the changes after which no record names a namespace. Rejects with `ERR_NODE_CONFLICT`
   * if something has to be removed first.
   */
  async release(namespace: string, options: AbortOptions): Promise<RecordGuard> {
    const guards: RecordGuard[] = []
    for (const kind of await this.#declared())
      guards.push(await kind.release(this.#deps, namespace, options))
    return joinGuards(guards)
  }

  /** A component comes before those that it builds on, as a project does before its guest. */
  async #declared(): Promise<NamespacedRecords[]> {
    const { declaredNamespaced } = this.#deps
    // Without the declarations, every name would look free.
    if (!declaredNamespaced) throw new NotReadyError('this node cannot look into namespaces')
    return (await declaredNamespaced()).toReversed()
  }
}
