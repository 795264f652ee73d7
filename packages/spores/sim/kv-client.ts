/** Writes and reads registers, several at once, and records its requests and their results. */
import type { KeyRange, Mutation, Revision, Transaction } from '@mycelium/interface'
import type { Coverage, Host } from '@mycelium/simulator'
import type { PrimaryRequest } from '../src/core/protocol/model.ts'
import type { SimCaller } from './caller.ts'
import { type KvHistory, REGISTERS, REGISTERS_RANGE, type Written } from './kv-history.ts'

const CALL_MS = 2_500
const ASK_MS = 300
const UNDER_WAY_MAX = 3

export interface KvClientDeps {
  readonly host: Host
  readonly caller: SimCaller
  readonly history: KvHistory
  readonly coverage: Coverage
  readonly replicas: readonly string[]
  /** Returns the longest pause between operations. It is called before each pause. */
  thinkMsMax(): number
}

const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'latin1')

export class KvClient {
  readonly #deps: KvClientDeps
  #serial = 0
  #underWay = 0
  /** The last value that this client saw of each key. */
  readonly #known = new Map<string, { readonly value: string; readonly modRevision: Revision }>()
  #revision: Revision = 0n

  constructor(deps: KvClientDeps) {
    this.#deps = deps
    this.#later()
  }

  #later(): void {
    const { host, thinkMsMax } = this.#deps
    host.clock.schedule(host.clock.now() + 1 + host.random.below(thinkMsMax()), () => {
      if (this.#underWay < UNDER_WAY_MAX) this.#begin()
      this.#later()
    })
  }

  #begin(): void {
    const { random } = this.#deps.host
    const roll = random.below(20)
    if (roll < 11) this.#write()
    else if (roll < 17) this.#read()
    else this.#look()
  }

  #key(): string {
    return REGISTERS[this.#deps.host.random.below(REGISTERS.length)] ?? REGISTERS[0]
  }

  // ---- writing

  #write(): void {
    const { host, caller, history, coverage } = this.#deps
    const { clock, random, name, incarnation } = host
    const value = `${name}/${incarnation}/${++this.#serial}`
    const first = this.#key()
    const others = REGISTERS.filter((key) => key !== first && random.below(6) === 0)
    const isBound = random.below(2) === 0
    const isDelete = random.below(6) === 0
    const known = this.#known.get(first) ?? { value: '', modRevision: 0n }
    const expected = isBound ? known.value : undefined
    const write: Written = { value, keys: [first, ...others], expected, isDelete }
    const noted = history.asked(name, write)
    this.#underWay++
    const transaction = this.#transaction(write, known.modRevision)
    caller.execute({ type: 'transact', transaction }, clock.now() + CALL_MS, (outcome) => {
      this.#underWay--
      if (outcome.type === 'result') {
        const { result, group } = outcome
        if (result.type !== 'transacted') throw new Error(`a write was answered by ${result.type}`)
        return history.wrote(noted, { group, ...result })
      }
      if (outcome.type === 'failed') throw new Error(`a write failed: ${outcome.why.code}`)
      coverage.hit(`write ${outcome.type}`)
      if (outcome.type === 'unavailable') history.notExecuted(noted)
    })
  }

  /** A delete also writes a marker, so that the log shows that it was executed. */
  #transaction({ value, keys, expected, isDelete }: Written, modRevision: Revision): Transaction {
    const [first = ''] = keys
    const byRevision = this.#deps.host.random.below(2) === 0 || expected === ''
    const compare = byRevision
      ? { key: first, modRevision }
      : { key: first, value: bytesOf(expected ?? '') }
    const put = (key: string): Mutation => ({ type: 'put', key, value: bytesOf(value) })
    const success = isDelete
      ? [
          ...keys.map((key): Mutation => ({ type: 'delete', range: { key } })),
          put(`kv/mark/${this.#deps.host.name}`),
        ]
      : keys.map(put)
    return { compare: expected === undefined ? [] : [compare], success }
  }

  // ---- reading

  #read(): void {
    const { host, caller, history, coverage } = this.#deps
    const { clock, random, name } = host
    const limit = random.below(3) === 0 ? 1 + random.below(2) : 10
    const range: KeyRange = random.below(3) === 0 ? { key: this.#key() } : REGISTERS_RANGE
    const [invokedAt, floors] = [history.next(), history.floors]
    const request = { type: 'range', range, limit, isLinearizable: true } as const
    this.#underWay++
    caller.ask(request, clock.now() + CALL_MS, (asked) => {
      this.#underWay--
      if (asked?.answer.type !== 'range') return
      const { answer, group } = asked
      history.read({ client: name, group, range, limit, invokedAt, floors }, answer)
      coverage.hit('read answered')
      this.#revision = answer.revision
      if (answer.more || !('prefix' in range)) return
      this.#known.clear()
      for (const { key, value, modRevision } of answer.items) {
        this.#known.set(key, { value: Buffer.from(value).toString('latin1'), modRevision })
      }
    })
  }

  /** Reads one member's local state, either current or at a past revision. */
  #look(): void {
    const { host, caller, history, coverage, replicas } = this.#deps
    const { random, name } = host
    const node = replicas[random.below(replicas.length)]
    const isOld = random.below(2) === 0 && this.#revision > 0n
    const revision = isOld ? this.#revision - BigInt(random.below(10)) : undefined
    const range = REGISTERS_RANGE
    const request: PrimaryRequest = {
      type: 'range',
      range,
      limit: 10,
      isLinearizable: false,
      ...(revision !== undefined && revision > 0n && { revision }),
    }
    const invokedAt = history.next()
    this.#underWay++
    caller.askOne(node as Parameters<SimCaller['askOne']>[0], request, ASK_MS, (answers, group) => {
      this.#underWay--
      const [answer] = answers ?? []
      if (answer?.type === 'failed') coverage.hit(`look refused: ${answer.why.code}`)
      if (answer?.type !== 'range') return
      coverage.hit(request.revision === undefined ? 'look answered' : 'old revision read')
      const asOf = request.revision ?? answer.revision
      const about = { client: name, group, range, limit: 10, invokedAt }
      history.read(about, { ...answer, revision: asOf })
    })
  }
}
