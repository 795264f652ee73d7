import { SimulationStuckError } from './errors.ts'

/** One client operation in a history. */
export interface Operation<Input, Output> {
  readonly client: string
  readonly input: Input
  /** The response. Without one, the operation may have taken effect at any later time, or never. */
  readonly output?: Output
  /** The time of the call, on a clock that all clients share. */
  readonly invokedAt: number
  /** The time of the response. It is ignored without `output`. */
  readonly returnedAt: number
}

/** The sequential specification: how a single, unreplicated object behaves. */
export interface SequentialModel<State, Input, Output> {
  readonly initial: State
  /** Applies one operation. It must not modify `state`. */
  apply(state: State, input: Input): { readonly state: State; readonly output: Output }
  isSame(one: Output, other: Output): boolean
  /** Returns a key that differs for different states. */
  keyOf(state: State): string
  /**
   * Groups operations into independent partitions.
   * @default one partition
   */
  partitionOf?(input: Input): string
}

export interface LinearizabilityInit {
  /**
   * The maximum number of search steps per partition.
   * @default 5_000_000
   */
  readonly stepsMax?: number
}

/** A partition whose history is not linearizable. */
export interface Violation<Input, Output> {
  readonly partition: string
  readonly operations: readonly Operation<Input, Output>[]
}

const STEPS_MAX_DEFAULT = 5_000_000
/**
 * The fraction of the step budget for the first pass. It is wasted on a partition that needs more.
 */
const FIRST_PASS_SHARE = 0.01

/**
 * Checks a history for linearizability. It searches for an order of all completed operations, and
 * any of the others, that gives the same outputs in `model` and respects real time.
 *
 * The algorithm is from Wing and Gong, "Testing and Verifying Concurrent Objects" (1993), with the
 * cache of Lowe, "Testing for linearizability" (2017): each pair of operation set and state is
 * tried once. Partitions are checked separately, because linearizability is local (Herlihy and
 * Wing, 1990).
 *
 * @returns a violation, or `undefined` if the history is linearizable
 * @throws {SimulationStuckError} `ERR_SIMULATION_STUCK` if no violation is found and a partition is
 * undecided after `stepsMax` steps
 */
export function findViolation<State, Input, Output>(
  model: SequentialModel<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
  { stepsMax = STEPS_MAX_DEFAULT }: LinearizabilityInit = {},
): Violation<Input, Output> | undefined {
  const partitions = new Map<string, Operation<Input, Output>[]>()
  for (const operation of operations) {
    const partition = model.partitionOf?.(operation.input) ?? ''
    const list = partitions.get(partition) ?? []
    list.push(operation)
    partitions.set(partition, list)
  }
  // A quick pass comes first, so that a hard partition cannot hide an obviously wrong one.
  for (const steps of [stepsMax * FIRST_PASS_SHARE, stepsMax]) {
    for (const [partition, list] of partitions) {
      const verdict = new Search(model, list).run(steps)
      if (verdict === 'refuted') return { partition, operations: list }
      if (verdict === 'explained') partitions.delete(partition)
    }
  }
  if (partitions.size === 0) return undefined
  throw new SimulationStuckError(0, `no decision in ${stepsMax} steps`)
}

/** A call or return, in a doubly linked list so that removal and reinsertion are cheap. */
interface Event {
  readonly index: number
  readonly isCall: boolean
  previous: Event | undefined
  next: Event | undefined
}

class Search<State, Input, Output> {
  readonly #model: SequentialModel<State, Input, Output>
  readonly #operations: readonly Operation<Input, Output>[]
  /** The sentinel before the first event. */
  readonly #head: Event = { index: -1, isCall: true, previous: undefined, next: undefined }
  /** The call and return event of each operation. */
  readonly #calls: Event[] = []
  readonly #returns: (Event | undefined)[] = []
  /** A bit set of the operations that are linearized so far. */
  readonly #placed: Uint32Array
  readonly #seen = new Set<string>()
  /** The number of completed operations that are not linearized yet. */
  #open: number

  constructor(
    model: SequentialModel<State, Input, Output>,
    operations: readonly Operation<Input, Output>[],
  ) {
    this.#model = model
    this.#operations = operations
    this.#placed = new Uint32Array(Math.ceil(operations.length / 32))
    this.#open = operations.filter(isAnswered).length
    this.#link()
  }

  #link(): void {
    const events: { readonly at: number; readonly event: Event }[] = []
    for (const [index, operation] of this.#operations.entries()) {
      const call: Event = { index, isCall: true, previous: undefined, next: undefined }
      this.#calls.push(call)
      events.push({ at: operation.invokedAt, event: call })
      const back = isAnswered(operation) ? { ...call, isCall: false } : undefined
      this.#returns.push(back)
      if (back !== undefined) events.push({ at: operation.returnedAt, event: back })
    }
    // At equal times, calls sort first. The operations then overlap, which is more permissive.
    const order = (event: Event): number => (event.isCall ? 0 : 1)
    events.sort((one, other) => one.at - other.at || order(one.event) - order(other.event))
    let last = this.#head
    for (const { event } of events) {
      last.next = event
      event.previous = last
      last = event
    }
  }

  run(stepsMax: number): 'explained' | 'refuted' | 'undecided' {
    const stack: { readonly index: number; readonly state: State }[] = []
    let { initial: state } = this.#model
    let event = this.#head.next
    for (let steps = 0; this.#open > 0; steps++) {
      if (steps >= stepsMax) return 'undecided'
      const next = event?.isCall ? this.#place(event.index, state) : undefined
      if (next !== undefined && event !== undefined) {
        stack.push({ index: event.index, state })
        state = next.state
        event = this.#head.next
      } else if (event?.isCall) {
        event = event.next
      } else {
        // An operation has returned without being linearized, so backtrack.
        const undone = stack.pop()
        if (undone === undefined) return 'refuted'
        state = undone.state
        event = this.#unplace(undone.index)
      }
    }
    return 'explained'
  }

  #place(index: number, state: State): { readonly state: State } | undefined {
    const operation = this.#operations[index]
    if (operation === undefined) return undefined
    const applied = this.#model.apply(state, operation.input)
    const isExplained =
      operation.output === undefined || this.#model.isSame(applied.output, operation.output)
    if (!isExplained) return undefined
    this.#flip(index)
    const key = `${this.#placed.join()}/${this.#model.keyOf(applied.state)}`
    if (this.#seen.has(key)) {
      this.#flip(index)
      return undefined
    }
    this.#seen.add(key)
    this.#unlink(this.#calls[index])
    if (this.#returns[index] !== undefined) {
      this.#unlink(this.#returns[index])
      this.#open--
    }
    return applied
  }

  /** Undoes the linearization of an operation, and returns the event after its call. */
  #unplace(index: number): Event | undefined {
    this.#flip(index)
    const back = this.#returns[index]
    if (back !== undefined) {
      this.#relink(back)
      this.#open++
    }
    const call = this.#calls[index]
    if (call !== undefined) this.#relink(call)
    return call?.next
  }

  #flip(index: number): void {
    this.#placed[index >>> 5] = (this.#placed[index >>> 5] ?? 0) ^ (1 << (index & 31))
  }

  #unlink(event: Event | undefined): void {
    if (event?.previous !== undefined) event.previous.next = event.next
    if (event?.next !== undefined) event.next.previous = event.previous
  }

  /** Reinserts an event. Events must be reinserted in the reverse order of their removal. */
  #relink(event: Event): void {
    if (event.previous !== undefined) event.previous.next = event
    if (event.next !== undefined) event.next.previous = event
  }
}

function isAnswered({ output }: { readonly output?: unknown }): boolean {
  return output !== undefined
}
