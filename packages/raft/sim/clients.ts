/** Simulated clients that record their requests and responses. The history must be linearizable. */
import assert from 'node:assert/strict'
import type { Host, SimulatedProcess, World } from '@mycelium/simulator'
import { findViolation, type Operation } from '@mycelium/simulator'
import {
  applyToRegister,
  type Command,
  decode,
  encode,
  RegisterMachine,
} from './register-machine.ts'
import type { InvariantChecker } from './invariant-checker.ts'
import type { Reply, Request } from './sim-node.ts'

const KEYS = ['x', 'y']
/** The delay before a rejected request is retried. */
const REFUSED_MS = 20
const ATTEMPTS_MAX = 12

interface Noted {
  readonly request: Request
  readonly invokedAt: number
  returnedAt: number
  output: string | undefined
}

/** The operations of all clients, on one logical clock. */
export class History {
  readonly noted: Noted[] = []
  #sequence = 0

  next(): number {
    return ++this.#sequence
  }

  get answered(): number {
    return this.noted.filter(({ output }) => output !== undefined).length
  }

  /** Counts the acknowledged writes that started at `since` or later. */
  freshWrites(since: number): number {
    return this.noted.filter(({ request, invokedAt, output }) => {
      return request.kind !== 'get' && invokedAt >= since && output !== undefined
    }).length
  }

  /**
   * Checks linearizability. An unanswered operation gets the outcome that the log shows. That is
   * stricter than necessary, but each undecided operation would otherwise double the search.
   */
  check(checker: InvariantChecker): void {
    const outcomes = replay(checker)
    const operations: Operation<Command, string>[] = []
    for (const { request, invokedAt, returnedAt, output } of this.noted) {
      const { client, serial } = request
      const isRead = request.kind === 'get'
      const outcome = outcomes.get(`${client} ${serial}`)
      if (output !== undefined && !isRead) {
        assert.equal(outcome, output, `${client} ${serial} was acknowledged: the log differs`)
      }
      const known = output ?? (isRead ? undefined : outcome)
      if (known === undefined) continue
      const end = output === undefined ? Infinity : returnedAt
      operations.push({ client, input: request, output: known, invokedAt, returnedAt: end })
    }
    const violation = findViolation<string, Command, string>(
      {
        initial: '',
        apply: applyToRegister,
        isSame: (one, other) => one === other,
        keyOf: (state) => state,
        partitionOf: ({ key }) => key,
      },
      operations,
    )
    if (violation === undefined) return
    const words = violation.operations.slice(0, 60).map(describe).join('\n')
    assert.fail(`not linearizable: ${violation.partition}\n${words}`)
  }
}

function describe({ client, input, output, invokedAt, returnedAt }: Operation<Command, string>) {
  const { serial, kind, value, expected } = input
  return `${invokedAt}..${returnedAt} ${client} ${serial} ${kind} ${expected}>${value} = ${output}`
}

/** Replays the committed log to find each command's output, and checks the reported outcomes. */
function replay(checker: InvariantChecker): ReadonlyMap<string, string> {
  const machine = new RegisterMachine()
  const outcomes = new Map<string, string>()
  const committed = new Set<string>()
  for (const [, { data }] of [...checker.committed].sort(([a], [b]) => a - b)) {
    if (data === undefined || data.length === 0) continue
    const command = decode(data) as Command
    const { by = '' } = command
    const isAgain = committed.has(by) && !checker.forwarded.has(by)
    assert.ok(!isAgain, `proposal ${by} was committed twice`)
    committed.add(by)
    const output = machine.apply(command)
    if (output !== undefined) outcomes.set(`${command.client} ${command.serial}`, output)
  }
  for (const [proposal, outcome] of checker.told) {
    const isRight = committed.has(proposal) === (outcome === 'applied')
    assert.ok(isRight, `proposal ${proposal} was told to be ${outcome}, and that is wrong`)
  }
  return outcomes
}

export interface ClientInit {
  readonly name: string
  readonly nodes: readonly string[]
  readonly history: History
  /** The longest pause between operations. */
  readonly thinkMsMax: number
  /** The timeout after which the client retries. */
  readonly timeoutMs: number
  /** If true, the client only reads, and sticks to one node. */
  readonly isReader: boolean
}

/**
 * Starts a client that runs one operation at a time, and retries it with the same serial number.
 */
export function startClient(world: World, init: ClientInit): SimulatedProcess {
  return world.start(init.name, (host) => {
    const client = new Client(init, host)
    return (_, message) => client.receive(decode(message) as Reply)
  })
}

class Client {
  readonly #init: ClientInit
  readonly #host: Host
  #serial = 0
  #open: Noted | undefined
  #attempts = 0
  /** The node that answered last, or was named as leader. */
  #favourite: string | undefined
  #asked = ''
  /** A reader's usual node. Sticking to one node exposes stale reads. */
  #home: string | undefined

  constructor(init: ClientInit, host: Host) {
    this.#init = init
    this.#host = host
    this.#later()
  }

  #later(): void {
    const { clock, random } = this.#host
    clock.schedule(clock.now() + random.below(this.#init.thinkMsMax + 1), () => this.#begin())
  }

  #begin(): void {
    const { random } = this.#host
    const { name, history } = this.#init
    const serial = ++this.#serial
    const roll = random.below(10)
    const kind = roll < 3 || this.#init.isReader ? 'get' : roll < 9 ? 'swap' : 'compare-and-set'
    const key = KEYS[random.below(KEYS.length)] ?? 'x'
    const last = history.noted.findLast(({ request }) => request.key === key)
    const expected = last?.request.value ?? ''
    const value = kind === 'get' ? '' : `${name}/${serial}`
    const request = { client: name, serial, attempt: 0, kind, key, value, expected } as const
    const noted = { request, invokedAt: history.next(), returnedAt: Infinity, output: undefined }
    history.noted.push(noted)
    this.#open = noted
    this.#attempts = 0
    this.#attempt(noted, 1)
  }

  #attempt(noted: Noted, attempt: number): void {
    const { clock, random, send } = this.#host
    const { nodes } = this.#init
    if (this.#open !== noted || attempt <= this.#attempts) return
    if (attempt > ATTEMPTS_MAX) {
      this.#open = undefined
      return this.#begin()
    }
    this.#attempts = attempt
    const other = nodes[random.below(nodes.length)] ?? ''
    this.#asked = random.below(5) === 0 ? other : (this.#favourite ?? other)
    if (this.#init.isReader) {
      if (attempt > 2 || this.#home === undefined) this.#home = this.#asked
      this.#asked = this.#home
    }
    this.#favourite = undefined
    send(this.#asked, encode({ ...noted.request, attempt }))
    clock.schedule(clock.now() + this.#init.timeoutMs, () => this.#attempt(noted, attempt + 1))
  }

  receive({ serial, output, leader }: Reply): void {
    const noted = this.#open
    if (noted?.request.serial !== serial) return
    if (output === undefined) {
      const { clock } = this.#host
      const next = this.#attempts + 1
      this.#favourite = leader
      clock.schedule(clock.now() + REFUSED_MS, () => this.#attempt(noted, next))
      return
    }
    this.#favourite = this.#asked
    noted.output = output
    noted.returnedAt = this.#init.history.next()
    this.#open = undefined
    this.#later()
  }
}
