import { Serial } from '@mycelium/interface/serial'
import type { Gateway } from '../client/gateway.ts'
import { nodesOf, type ProcessDefinition } from '../core/definition.ts'
import type { HostContext } from '../host-context.ts'
import { Replica } from './replica.ts'

/** Runs the replicas that the table assigns to this node, and deletes the files of all others. */
export class LocalReplicas {
  readonly running: Map<string, Replica> = new Map()
  readonly #context: HostContext & { readonly gateway: Gateway }
  readonly #replicasMax: number
  readonly #passes = new Serial()

  constructor(context: HostContext & { readonly gateway: Gateway }, replicasMax: number) {
    this.#context = context
    this.#replicasMax = replicasMax
  }

  /** Follows the table, or stops all replicas if the host has stopped. It never rejects. */
  async reconcile(): Promise<void> {
    try {
      await this.#passes.run(() => this.#pass())
    } catch (error) {
      const fields = { error: String(error) }
      this.#context.logger.log('warn', 'the files of a former replica were not deleted', fields)
    }
  }

  async #pass(): Promise<void> {
    const { definitions, storage, table, signal, self } = this.#context
    const isOwn = (id: string): boolean => {
      const definition = definitions.get(id)
      return definition !== undefined && nodesOf(definition).includes(self)
    }
    const former = [...this.running].filter(([id]) => signal.aborted || !isOwn(id))
    for (const [id] of former) this.running.delete(id)
    await Promise.all(former.map(([, replica]) => replica.stop()))
    if (signal.aborted) return
    for (const definition of definitions.all) if (isOwn(definition.id)) this.#start(definition)
    for (const id of await storage.list()) {
      if (table.isComplete() && !isOwn(id) && !this.running.has(id)) await storage.remove(id)
    }
  }

  #start(first: ProcessDefinition): void {
    const { definitions, storage } = this.#context
    const { id } = first
    if (this.running.has(id) || this.running.size >= this.#replicasMax) return
    let latest = first
    const definition = (): ProcessDefinition => (latest = definitions.get(id) ?? latest)
    this.running.set(
      id,
      new Replica({ ...this.#context, id, definition, files: storage.filesOf(id) }),
    )
  }
}
