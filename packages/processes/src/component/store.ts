/** Keeps the process table, and the nodes that were outvoted, in the shared state. */
import { nodeId } from '@mycelium/component'
import { jsonCodec, NamedStore, SignedRecordStore } from '@mycelium/component/records'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import * as z from 'zod'
import {
  BLOB_NAME,
  COMPUTE_MS_MAX,
  MEMORY_BYTES_MAX,
  PROCESS_ID,
  PROCESS_NAME,
  PROCESS_TABLE_PREFIX,
  PROCESSES_PREFIX,
  REPLICA_COUNT,
} from '../constants.ts'
import type { ProcessDefinition } from '../core/definition.ts'
import type { ProcessTable } from '../host-deps.ts'
import type { Context } from './context.ts'

const OUTVOTED_PREFIX = `${PROCESSES_PREFIX}outvoted/`
const CATCH_UP_POLL_MS = 20

const node = nodeId.transform((text) => text as NodeId)
const id = z.string().regex(PROCESS_ID)
const slot = z.looseObject({
  node,
  role: z.enum(['voter', 'joining', 'leaving']),
  disk: z.string().optional(),
  replaces: node.optional(),
})
const definition = z.looseObject({
  version: z.literal(1),
  id,
  name: z.string().regex(PROCESS_NAME),
  generation: z.int().min(1),
  image: z.string().regex(BLOB_NAME),
  origin: node,
  startMs: z.int(),
  listens: z.boolean(),
  memoryBytesMax: z.int().min(1).max(MEMORY_BYTES_MAX),
  computeMsMax: z.int().min(1).max(COMPUTE_MS_MAX),
  replicas: z.array(slot).max(REPLICA_COUNT + 1),
  founders: z.array(z.string()).max(REPLICA_COUNT),
  pipe: z.looseObject({ to: id, closes: z.boolean() }).optional(),
  address: z.looseObject({ host: z.string(), port: z.int(), node: node.optional() }).optional(),
})

const finding = z.looseObject({ version: z.literal(1), node, process: z.string(), atMs: z.int() })
/** The latest time that a replica on a node was outvoted. It outlives the process. */
export type Miscomputation = z.output<typeof finding>

export function createFindingStore(context: Context): NamedStore<Miscomputation> {
  return new NamedStore(context, OUTVOTED_PREFIX, finding)
}

export class ProcessStore implements ProcessTable {
  readonly #context: Context
  readonly #records: SignedRecordStore<ProcessDefinition>
  readonly #changes = new EventTarget()
  /** The records of later versions. Their replicas must keep their files. */
  readonly #unreadable = new Set<string>()
  #isRead = false

  constructor(context: Context) {
    this.#context = context
    this.#records = new SignedRecordStore<ProcessDefinition>(context, {
      codec: jsonCodec(definition),
    })
  }

  /** True once the whole table has been read. */
  get isRead(): boolean {
    return this.#isRead
  }

  /** Keeps the copy up to date until the result is disposed of. */
  follow(): AsyncDisposable {
    const announce = (): void => void this.#changes.dispatchEvent(new Event('change'))
    const mirror = this.#records.follow(
      { prefix: PROCESS_TABLE_PREFIX },
      ({ key, isUnreadable }) => {
        if (isUnreadable) this.#unreadable.add(key)
        else this.#unreadable.delete(key)
        if (this.#isRead) announce()
      },
    )
    void mirror.whole.then(() => {
      this.#isRead = true
      announce()
    })
    return mirror
  }

  list(): readonly ProcessDefinition[] {
    return this.#isRead ? this.#records.values : []
  }

  named(name: string): ProcessDefinition | undefined {
    return this.#isRead ? this.#records.cached.get(PROCESS_TABLE_PREFIX + name)?.value : undefined
  }

  /**
   * Waits until the copy has the named process, if that exists, or else until it has been read.
   * It asks the shared state only if it has to, so that processes stay usable without a majority.
   */
  async catchUp(name: string | undefined, options: AbortOptions): Promise<void> {
    const { askState, clock } = this.#context
    while (name === undefined ? !this.#isRead : !this.named(name)) {
      const stored = await askState(() =>
        this.#records.read(PROCESS_TABLE_PREFIX + (name ?? ''), options),
      )
      if (this.#isRead && stored === undefined) return
      await new Promise<void>((resolve) => clock.schedule(clock.now() + CATCH_UP_POLL_MS, resolve))
    }
  }

  isComplete(): boolean {
    return this.#isRead && this.#unreadable.size === 0
  }

  watch(changed: () => void, signal: AbortSignal): void {
    this.#changes.addEventListener('change', changed, { signal })
  }

  async update<After extends ProcessDefinition | undefined>(
    name: string,
    decide: (current: ProcessDefinition | undefined) => After,
    options: AbortOptions,
  ): Promise<After> {
    const write = (current: ProcessDefinition | undefined) => {
      const after = decide(current)
      return { value: after && { version: 1, ...after }, isUnchanged: after === current }
    }
    const update = () => this.#records.update(PROCESS_TABLE_PREFIX + name, write, options)
    return (await this.#context.askState(update)).value
  }
}
