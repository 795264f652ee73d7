/**
 * The history of the clients' key operations. It is checked against the log, revision by revision,
 * and separately for linearizability.
 */
import assert from 'node:assert/strict'
import type { KeyRange, KeyValue, Revision } from '@mycelium/interface'
import { findViolation, type Operation } from '@mycelium/simulator'
import type { GroupRecord, Judge } from './judge.ts'
import { describeItem } from './true-history.ts'

export const REGISTERS = ['kv/r/a', 'kv/r/b', 'kv/r/c'] as const
export const REGISTERS_RANGE: KeyRange = { prefix: 'kv/r/' }

export interface Written {
  /** A value that no other write uses. */
  readonly value: string
  readonly keys: readonly string[]
  /**
   * If set, the write happens only if the first key has this value. `''` means that it does not
   * exist.
   */
  readonly expected: string | undefined
  readonly isDelete: boolean
}

/** For each group, the newest revision that any client has seen. */
type Floors = ReadonlyMap<string, Revision>

export interface NotedWrite extends Written {
  readonly client: string
  readonly invokedAt: number
  readonly floors: Floors
  returnedAt: number
  /** This is undefined while the outcome is unknown. */
  outcome: 'done' | 'differs' | 'not executed' | undefined
  /** The responder's group. */
  group: string
}

interface NotedRead {
  readonly client: string
  readonly invokedAt: number
  readonly returnedAt: number
  readonly group: string
  readonly values: ReadonlyMap<string, string>
}

/** An operation on one register, for the linearizability checker. */
interface Input {
  readonly key: string
  readonly kind: 'get' | 'set' | 'compare-and-set'
  readonly value: string
  readonly expected: string
}

const textOf = (item: KeyValue | undefined): string =>
  item === undefined ? '' : Buffer.from(item.value).toString('latin1')

export class KvHistory {
  readonly #judge: Judge
  readonly #floors = new Map<string, Revision>()
  readonly #writes: NotedWrite[] = []
  readonly #reads: NotedRead[] = []
  #sequence = 0

  constructor(judge: Judge) {
    this.#judge = judge
  }

  get answered(): number {
    const writes = this.#writes.filter(({ outcome }) => outcome === 'done' || outcome === 'differs')
    return writes.length + this.#reads.length
  }

  /** Returns the next time of a logical clock that all clients share. */
  next(): number {
    return ++this.#sequence
  }

  get floors(): Floors {
    return new Map(this.#floors)
  }

  #saw(group: string, revision: Revision): void {
    if (revision > (this.#floors.get(group) ?? -1n)) this.#floors.set(group, revision)
  }

  // ---- writes

  asked(client: string, write: Written): NotedWrite {
    const noted: NotedWrite = {
      ...write,
      client,
      invokedAt: this.next(),
      floors: this.floors,
      returnedAt: Infinity,
      outcome: undefined,
      group: '',
    }
    this.#writes.push(noted)
    return noted
  }

  /**
   * Checks a write's response: its revision is in the log, and follows all that were seen before
   * the request.
   */
  wrote(
    noted: NotedWrite,
    answer: { readonly group: string; readonly succeeded: boolean; readonly revision: Revision },
  ): void {
    const { group, succeeded, revision } = answer
    const { value, floors } = noted
    noted.outcome = succeeded ? 'done' : 'differs'
    noted.returnedAt = this.next()
    noted.group = group
    const execution = this.#judge.executions.get(value)
    const floor = floors.get(group) ?? -1n
    if (succeeded) {
      assert.equal(execution?.group, group, `${value} is not in the log of ${group}`)
      assert.equal(execution?.revision, revision, `${value} has another revision`)
      assert.ok(revision > floor, `${value} at ${revision}, asked when ${floor} was known`)
    } else {
      assert.equal(execution, undefined, `${value} was written, and refused`)
      assert.ok(revision >= floor, `${value} judged at ${revision}, asked at ${floor}`)
    }
    this.#saw(group, revision)
  }

  notExecuted(noted: NotedWrite): void {
    noted.outcome = 'not executed'
  }

  // ---- reads

  /**
   * Checks that a read returned the items that the log has at its revision. `floors` is from the
   * time of the request.
   */
  read(
    about: {
      readonly client: string
      readonly group: string
      readonly range: KeyRange
      readonly limit: number
      readonly invokedAt: number
      /** If this is absent, the read may return any revision. */
      readonly floors?: Floors
    },
    answer: {
      readonly items: readonly KeyValue[]
      readonly more: boolean
      readonly revision: Revision
    },
  ): void {
    const { client, group, range, limit, invokedAt, floors } = about
    const { items, more, revision } = answer
    const all = this.#judge.group(group).history.itemsAt(range, revision)
    const [got, right] = [items, all.slice(0, limit)].map((list) => list.map(describeItem).join())
    assert.equal(got, right, `${client} read at ${revision} of ${group}`)
    assert.equal(more, all.length > limit, `${client} at ${revision}: more`)
    if (floors === undefined) return
    const floor = floors.get(group) ?? -1n
    assert.ok(revision >= floor, `${client} read ${revision} of ${group} when ${floor} was known`)
    this.#saw(group, revision)
    const values = new Map(REGISTERS.map((key) => [key, ''] as const))
    if (more || !('prefix' in range)) return
    const found = new Map<string, string>(values)
    for (const item of items) found.set(item.key, textOf(item))
    this.#reads.push({ client, invokedAt, returnedAt: this.next(), group, values: found })
  }

  // ---- at the end

  /** @throws {AssertionError} if no order of the operations explains the clients' results */
  check(): void {
    for (const noted of this.#writes) {
      const { value, outcome } = noted
      const execution = this.#judge.executions.get(value)
      if (outcome === 'not executed' || outcome === 'differs') {
        assert.equal(execution, undefined, `${value} was ${outcome}, and stands in the log`)
      }
      if (outcome === undefined && execution !== undefined) noted.group = execution.group
    }
    for (const group of this.#judge.groups) this.#checkGroup(group)
  }

  #checkGroup(group: GroupRecord): void {
    const operations: Operation<Input, string>[] = REGISTERS.map((key) => ({
      client: 'the first state',
      input: { key, kind: 'set', value: group.firstValues.get(key) ?? '', expected: '' },
      output: 'done',
      invokedAt: -2,
      returnedAt: -1,
    }))
    for (const noted of this.#writes) if (noted.group === group.name) operations.push(...of(noted))
    for (const read of this.#reads) {
      if (read.group !== group.name) continue
      for (const [key, output] of read.values) {
        const input = { key, kind: 'get', value: '', expected: '' } as const
        operations.push({ ...read, input, output })
      }
    }
    const violation = findViolation<string, Input, string>(REGISTER, operations)
    if (violation === undefined) return
    const words = violation.operations.slice(0, 80).map(describe).join('\n')
    assert.fail(`${group.name} is not linearizable: ${violation.partition}\n${words}`)
  }
}

/**
 * A write without a response counts as executed if it is in the log, and otherwise had no effect.
 */
function of(noted: NotedWrite): Operation<Input, string>[] {
  const { client, keys, value, expected, isDelete, invokedAt, returnedAt, outcome } = noted
  if (outcome === 'not executed') return []
  const written = isDelete ? '' : value
  // A write to several keys is checked per key, and only its first key is compared.
  return keys.flatMap((key, at) => {
    if (at > 0 && outcome === 'differs') return []
    const kind = expected === undefined || at > 0 ? 'set' : 'compare-and-set'
    const input = { key, kind, value: written, expected: expected ?? '' } as const
    return [{ client, input, output: outcome ?? 'done', invokedAt, returnedAt }]
  })
}

const REGISTER = {
  initial: '',
  apply: (state: string, { kind, value, expected }: Input) => {
    if (kind === 'get') return { state, output: state }
    if (kind === 'compare-and-set' && state !== expected) return { state, output: 'differs' }
    return { state: value, output: 'done' }
  },
  isSame: (one: string, other: string) => one === other,
  keyOf: (state: string) => state,
  partitionOf: ({ key }: Input) => key,
}

function describe({ client, input, output, invokedAt, returnedAt }: Operation<Input, string>) {
  const { kind, value, expected } = input
  return `${invokedAt}..${returnedAt} ${client} ${kind} ${expected}>${value} = ${output}`
}
