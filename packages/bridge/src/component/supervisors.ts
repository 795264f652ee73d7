import type { Duplex } from 'node:stream'
import { ForbiddenError, UsageError } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import type { Context } from './context.ts'
import { isGuest } from './guests.ts'
import type { HolderService } from './peer-rpc.ts'
import { bridgeIn, type ImportRecord } from './store.ts'
import { Supervisor } from './supervisor.ts'

/** Names an import. */
export interface ImportName {
  readonly bridge: string
  readonly name: string
}

/** The supervisors of all bridges on this node, and the streams that it has opened to imports. */
export class Supervisors implements AsyncDisposable {
  readonly #context: Context
  readonly #changed: () => void
  /** The supervisors, by the id of their bridge. */
  readonly #all = new Map<string, Supervisor>()
  readonly #ending = new Set<Promise<void>>()
  readonly #streams = new Map<Duplex, ImportName>()

  constructor(context: Context, changed: () => void) {
    this.#context = context
    this.#changed = changed
  }

  /** Applies this node's copy of the records. It waits for nothing, so nothing delays it. */
  update(): void {
    const { bridges } = this.#context.store
    for (const id of this.#all.keys()) if (!bridges.some((one) => one.id === id)) this.#end(id)
    for (const record of bridges) {
      const supervisor = this.#all.get(record.id)
      if (supervisor) supervisor.update(record)
      else this.#all.set(record.id, new Supervisor(this.#context, record, this.#changed))
    }
    for (const [stream, imported] of this.#streams) {
      if (!this.#importOf(imported)) stream.destroy(new Error('the import has been withdrawn'))
    }
  }

  /** Returns why an export fails, if it does and this node runs its bridge. */
  problemOf({ bridge, name }: ImportName): Advised | undefined {
    const supervisor = this.#all.get(this.#context.store.find(bridge)?.id ?? '')
    const { problem, remedy } = supervisor?.exportHealth.find((one) => one.name === name) ?? {}
    return problem === undefined ? undefined : { message: problem, remedy }
  }

  /** @throws {UsageError} there is no such bridge */
  of(name: string): Supervisor {
    const found = this.#all.get(bridgeIn(this.#context.store.bridges, name).id)
    if (found) return found
    throw new UsageError(`the bridge ${name} does not run on this node`)
  }

  /**
   * Opens a stream to an import, through the holder of its bridge. It ends when the import is
   * withdrawn. Rejects with `ERR_NODE_USAGE` if there is no such import.
   */
  async connect(
    imported: ImportName,
    options: AbortOptions & { isHere?: boolean },
  ): Promise<Duplex> {
    const { bridge, name } = imported
    const supervisor = this.of(bridge)
    // A command with the program's name would get the --context that has just failed.
    const fix = `run "bridge import ${bridge} ${name}" in this network`
    const refusal = (): Error => new UsageError(`${name} is not imported`, { remedy: fix })
    if (!this.#importOf(imported)) throw refusal()
    const stream = await supervisor.open({ type: 'import', bridge, subject: name }, options)
    stream.on('error', () => {}).once('close', () => this.#streams.delete(stream))
    if (!this.#importOf(imported)) {
      stream.destroy()
      throw refusal()
    }
    this.#streams.set(stream, imported)
    return stream
  }

  /** What this node does for others while it runs a bridge. */
  readonly service: HolderService = {
    open: async (from, request, { signal }) => {
      const options = { isHere: true, ...(signal && { signal }) }
      const imported = { bridge: request.bridge, name: request.subject }
      this.#admit(from, request.type === 'import' ? this.#importOf(imported) : undefined)
      if (request.type === 'import') return await this.connect(imported, options)
      return await this.of(request.bridge).open(request, options)
    },
    report: async (from, bridge) => {
      this.#admit(from, undefined)
      return await this.of(bridge).report({ isHere: true })
    },
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const id of this.#all.keys()) this.#end(id)
    await Promise.all(this.#ending)
  }

  #importOf({ bridge, name }: ImportName): ImportRecord | undefined {
    return this.#context.store.find(bridge)?.imports.find((one) => one.name === name)
  }

  /** Admits full nodes, and for an import also those that listen for it or serve its projects. */
  #admit(node: NodeId, record: ImportRecord | undefined): void {
    const { membership, vms } = this.#context
    if (membership.status().network?.authorities.includes(node)) return
    if (record?.listen?.nodes.includes(node)) return
    const served = (vms.areKnown ? vms.definitions.all : []).filter(({ gateways }) =>
      gateways.includes(node),
    )
    if (record?.internal?.guests.some((guest) => served.some((vm) => isGuest(guest, vm)))) return
    throw new ForbiddenError('this node may not use the bridge')
  }

  #end(id: string): void {
    const supervisor = this.#all.get(id)
    this.#all.delete(id)
    const ending = Promise.resolve(supervisor?.[Symbol.asyncDispose]())
    this.#ending.add(ending)
    void ending.then(() => this.#ending.delete(ending))
  }
}
