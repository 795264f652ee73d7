/** The changes that users make to the process table. Each waits until it has taken effect. */
import { type AbortOptions, checkRange, type NodeId } from '@mycelium/interface'
import { pause, withTimeout } from '@mycelium/interface/system'
import {
  COMPUTE_MS_DEFAULT,
  COMPUTE_MS_MAX,
  MEMORY_BYTES_MAX,
  PIPE_WRITERS_MAX,
  REPLICA_COUNT,
} from './constants.ts'
import { nodesOf, type ProcessDefinition } from './core/definition.ts'
import { isElecting, type ProcessReport } from './core/process-report.ts'
import { encodeImage } from './core/stored-format.ts'
import { ProcessConflictError, ProcessNotFoundError, ProcessUnavailableError } from './errors.ts'
import type { HostContext } from './host-context.ts'
import type { Manager } from './manager.ts'
import { checkSpec, type PipeSpec, type ProcessSpec } from './process-spec.ts'

const POLL_INTERVAL_MS = 100
/** How long a new process waits for candidates, which in a daemon appear with the first process. */
const PLACE_MS_MAX = 20_000
/** How long a start or a move is awaited. It includes the transfer of the largest blob. */
const CHANGE_MS_MAX = 300_000
/** How long a new process waits for its replicas to open their logs. */
const FOUND_MS_MAX = 30_000
/** How long a move waits for a leader. An election takes about a second, unless links are cut. */
const ELECTION_MS_MAX = 20_000

/** A move of a replica. Without `to`, the node with the fewest replicas is chosen. */
export interface Move {
  readonly from: NodeId
  readonly to?: NodeId | undefined
}

export class Operations {
  /** The images of the processes that this node is starting, by their ids. */
  readonly images: Map<string, Uint8Array> = new Map()
  readonly #context: HostContext
  readonly #manager: Manager

  constructor(context: HostContext, manager: Manager) {
    this.#context = context
    this.#manager = manager
  }

  async run(spec: ProcessSpec, options: AbortOptions): Promise<ProcessReport> {
    checkSpec(spec)
    const { table, random, storage, clock, self } = this.#context
    const { name, module, args = [], env = [], files = [] } = spec
    const image = encodeImage({ module, files, args: [name, ...args], env, seed: random.bytes(32) })
    const definition: ProcessDefinition = {
      id: Buffer.from(random.bytes(16)).toString('hex'),
      name,
      generation: 1,
      image: `image-${await storage.hash(image)}`,
      origin: self,
      startMs: Math.floor(clock.unixMs()),
      listens: spec.listens ?? false,
      memoryBytesMax: spec.memoryBytesMax ?? MEMORY_BYTES_MAX,
      computeMsMax: spec.computeMsMax ?? COMPUTE_MS_DEFAULT,
      replicas: [],
      founders: [],
      pipe: spec.pipe && this.#pipeTo(spec.pipe),
      address: spec.address,
    }
    const create = (current: ProcessDefinition | undefined): ProcessDefinition => {
      if (current) throw new ProcessConflictError(`there is already a process ${name}`)
      return definition
    }
    await table.update(name, create, options)
    this.images.set(definition.id, image)
    try {
      const { nodes = [] } = spec
      return await this.#start(await this.#place(definition, nodes, options), nodes, options)
    } catch (error) {
      await this.#withdraw(definition)
      throw error
    } finally {
      this.images.delete(definition.id)
    }
  }

  async move(name: string, { from, to }: Move, options: AbortOptions): Promise<ProcessReport> {
    const { definitions } = this.#context
    const { definition, state, problems } = await this.#poll(options, async (waitedMs) => {
      const report = await this.#manager.inspect(definitions.named(name))
      return isElecting(report) && waitedMs < ELECTION_MS_MAX ? undefined : report
    })
    if (state === 'down' || definition.founders.length === 0) {
      throw new ProcessUnavailableError(`${name} does not run: ${problems.join('; ')}`)
    }
    const addReplica = (current: ProcessDefinition): Partial<ProcessDefinition> => {
      const nodes = nodesOf(current)
      const refuse = (why: string): never => {
        throw new ProcessConflictError(`${name} ${why}`)
      }
      if (!nodes.includes(from)) refuse(`has no replica on ${from}`)
      if (to && nodes.includes(to)) refuse(`already has a replica on ${to}`)
      if (nodes.length > REPLICA_COUNT) refuse('is already replacing a replica')
      const spare = this.#manager.sparesFor(current).find(({ node }) => node === (to ?? node))
      if (spare === undefined) throw noRoomError(name, to)
      return {
        replicas: [...current.replicas, { node: spare.node, role: 'joining', replaces: from }],
      }
    }
    const moving = await definitions.change(definition, addReplica, options)
    let trouble: readonly string[] = []
    return await this.#manage(moving, options, (report, waitedMs) => {
      const { replicas } = report.definition
      // The manager may already be bringing the node back, in place of one that is distrusted.
      if (!replicas.some(({ node, role }) => node === from && role !== 'joining')) return true
      if (replicas.length > REPLICA_COUNT && waitedMs < CHANGE_MS_MAX) {
        trouble = report.problems
        return false
      }
      throw new ProcessUnavailableError(`${name} has not moved: ${trouble.join('; ')}`)
    })
  }

  async pipe(name: string, spec: PipeSpec, options: AbortOptions): Promise<void> {
    const { definitions } = this.#context
    if (name === spec.to) throw new ProcessConflictError(`${name} cannot read its own output`)
    const decide = ({ pipe, id }: ProcessDefinition): Partial<ProcessDefinition> => {
      // The reader may have bytes that it has not acknowledged, and a new one would get them too.
      const reader = pipe && definitions.get(pipe.to)
      if (reader && reader.name !== spec.to) {
        throw new ProcessConflictError(`the output of ${name} already goes to ${reader.name}`)
      }
      return { pipe: this.#pipeTo(spec, id) }
    }
    await this.#manage(await definitions.change(definitions.named(name), decide, options), options)
  }

  async setComputeLimit(name: string, computeMsMax: number, options: AbortOptions): Promise<void> {
    checkRange('computeMsMax', computeMsMax, [1, COMPUTE_MS_MAX])
    const { definitions } = this.#context
    await definitions.change(definitions.named(name), () => ({ computeMsMax }), options)
  }

  async kill(name: string, options: AbortOptions): Promise<void> {
    const { table, definitions } = this.#context
    let id = ''
    const remove = (current: ProcessDefinition | undefined): undefined => {
      if (current === undefined) throw new ProcessNotFoundError(name)
      id = current.id
    }
    await table.update(name, remove, options)
    await this.#poll(options, () => (definitions.get(id) ? undefined : true))
  }

  #pipeTo({ to, closes = false }: PipeSpec, writer?: string): ProcessDefinition['pipe'] {
    const { definitions } = this.#context
    const { id } = definitions.named(to)
    if (definitions.writersOf(id).filter((one) => one.id !== writer).length >= PIPE_WRITERS_MAX) {
      throw new ProcessConflictError(`${to} already reads from ${PIPE_WRITERS_MAX} processes`)
    }
    return { to: id, closes }
  }

  async #place(
    definition: ProcessDefinition,
    wanted: readonly NodeId[],
    options: AbortOptions,
  ): Promise<ProcessDefinition> {
    const nodes = await this.#poll(options, (waitedMs) => {
      const spares = this.#manager.sparesFor(definition).map(({ node }) => node)
      const unfit = wanted.find((node) => !spares.includes(node))
      if (!unfit && spares.length >= REPLICA_COUNT) return [...new Set([...wanted, ...spares])]
      if (waitedMs < PLACE_MS_MAX && this.#context.policy.expectsCandidates()) return undefined
      if (unfit) throw noRoomError(definition.name, unfit)
      throw new ProcessUnavailableError(
        `${definition.name} needs three reachable nodes with room for a replica, ` +
          `and found ${spares.length}`,
      )
    })
    const replicas = nodes.slice(0, REPLICA_COUNT).map((node) => ({ node, role: 'voter' as const }))
    return await this.#context.definitions.change(definition, () => ({ replicas }), options)
  }

  /** Waits for three ready replicas. A node that cannot open a log gives its place to a spare. */
  async #start(
    placed: ProcessDefinition,
    wanted: readonly NodeId[],
    options: AbortOptions,
  ): Promise<ProcessReport> {
    const tried = new Set<NodeId>()
    for (let current = placed; ;) {
      const report = await this.#manage(current, options, isStartOver)
      const { definition, ready, problems } = report
      if (ready.length >= REPLICA_COUNT) return report
      const failed = failedNodeOf(report)
      const spare = this.#manager.sparesFor(definition).find(({ node }) => !tried.has(node))
      if (!failed || !spare || wanted.includes(failed) || definition.founders.length > 0) {
        throw new ProcessUnavailableError(`${placed.name} has not started: ${problems.join('; ')}`)
      }
      tried.add(failed)
      const replicas = definition.replicas.map((slot) =>
        slot.node === failed ? { ...slot, node: spare.node } : slot,
      )
      current = await this.#context.definitions.change(
        definition,
        ({ founders }) => (founders.length === 0 ? { replicas } : undefined),
        options,
      )
    }
  }

  /** Removes a process that has not started, also if its caller has gone. */
  async #withdraw({ name, id }: ProcessDefinition): Promise<void> {
    const { table, clock, logger, definitions } = this.#context
    try {
      await withTimeout(
        { clock, ms: PLACE_MS_MAX, signal: this.#context.signal },
        async (signal) => {
          await table.update(name, (now) => (now?.id === id ? undefined : now), { signal })
          await this.#poll({ signal }, () => (definitions.get(id) ? undefined : true))
        },
      )
    } catch (error) {
      logger.log('warn', 'a process that has not started remains', { name, error: String(error) })
    }
  }

  /**
   * Manages a process from the given generation on, more often than the manager, until `isDone`.
   */
  async #manage(
    { id, name, generation }: ProcessDefinition,
    options: AbortOptions,
    isDone: (report: ProcessReport, waitedMs: number) => boolean = () => true,
  ): Promise<ProcessReport> {
    const { definitions, table } = this.#context
    return await this.#poll(options, async (waitedMs) => {
      const current = definitions.get(id)
      // This node's copy may only be behind, so the table itself is asked.
      if (!current && (await table.update(name, (now) => now, options))?.id !== id) {
        throw new ProcessNotFoundError(name)
      }
      if (current === undefined || current.generation < generation) return undefined
      const report = await this.#manager.step(current, options)
      return isDone(report, waitedMs) ? report : undefined
    })
  }

  async #poll<Result>(
    options: AbortOptions,
    check: (waitedMs: number) => Promise<Result | undefined> | Result | undefined,
  ): Promise<Result> {
    const { clock, signal } = this.#context
    for (const start = clock.now(); ; await pause(POLL_INTERVAL_MS, signal, clock)) {
      signal.throwIfAborted()
      options.signal?.throwIfAborted()
      const result = await check(clock.now() - start)
      if (result !== undefined) return result
    }
  }
}

function noRoomError(name: string, node: NodeId | undefined): Error {
  return new ProcessUnavailableError(
    node
      ? `${node} is unreachable, takes no replicas, or has no room for one of ${name}`
      : `no other reachable node has room for a replica of ${name}`,
  )
}

function failedNodeOf({ statuses }: ProcessReport): NodeId | undefined {
  return [...statuses].find(([, { state }]) => state === 'failed')?.[0]
}

function isStartOver(report: ProcessReport, waitedMs: number): boolean {
  const { definition, ready, statuses } = report
  if (ready.length >= REPLICA_COUNT || failedNodeOf(report)) return true
  const isSlow = definition.founders.length > 0 && statuses.size >= REPLICA_COUNT
  return waitedMs >= (isSlow ? CHANGE_MS_MAX : FOUND_MS_MAX)
}
