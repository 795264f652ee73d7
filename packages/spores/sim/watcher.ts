/** Watches the registers through any replica that responds, and checks its view against the log. */
import assert from 'node:assert/strict'
import type { NodeId, Revision } from '@mycelium/interface'
import type { Coverage, Host } from '@mycelium/simulator'
import { MemberChoice } from '../src/core/client/member-choice.ts'
import type { PrimaryAnswer } from '../src/core/protocol/model.ts'
import type { SimCaller } from './caller.ts'
import type { GroupRecord, Judge } from './judge.ts'
import { REGISTERS_RANGE } from './kv-history.ts'
import { describeBatches, describeItem } from './true-history.ts'

const POLL_WAIT_MS = 700
const POLL_GRACE_MS = 250
const READ_MS = 1_500
const PAUSE_MS = 150

export interface WatcherDeps {
  readonly host: Host
  readonly caller: SimCaller
  readonly judge: Judge
  readonly coverage: Coverage
  readonly replicas: readonly string[]
}

export class Watcher {
  readonly #deps: WatcherDeps
  readonly #choice: MemberChoice
  /** The watcher's view, by key. */
  readonly #known = new Map<string, string>()
  /** The next revision that it expects. If undefined, it must read the keys first. */
  #next: Revision | undefined
  /** The group of the last responder. */
  group = ''

  constructor(deps: WatcherDeps) {
    this.#deps = deps
    this.#choice = new MemberChoice(deps.host.random.fork('choice'))
    this.#later(PAUSE_MS)
  }

  get progress(): Revision {
    return this.#next === undefined ? -1n : this.#next - 1n
  }

  #later(ms: number): void {
    const { clock } = this.#deps.host
    clock.schedule(clock.now() + ms, () => {
      if (this.#next === undefined) this.#read()
      else this.#poll(this.#next)
    })
  }

  #read(): void {
    const { host, caller, judge } = this.#deps
    const range = REGISTERS_RANGE
    const request = { type: 'range', range, limit: 100, isLinearizable: true } as const
    caller.ask(request, host.clock.now() + READ_MS, (asked) => {
      this.#later(asked?.answer.type === 'range' ? 0 : PAUSE_MS)
      if (asked?.answer.type !== 'range') return
      this.#known.clear()
      for (const item of asked.answer.items) this.#known.set(item.key, describeItem(item))
      this.#next = asked.answer.revision + 1n
      this.#holds(judge.group(asked.group))
    })
  }

  #poll(from: Revision): void {
    const { host, caller, replicas, coverage } = this.#deps
    const node = this.#choice.pick(replicas as readonly NodeId[])
    if (node === undefined) return this.#later(PAUSE_MS)
    const waitMs = host.random.below(3) === 0 ? 0 : POLL_WAIT_MS
    const request = { type: 'poll', range: REGISTERS_RANGE, from, waitMs } as const
    caller.askOne(node, request, waitMs + POLL_GRACE_MS, (answers, group) => {
      const [answer] = answers ?? []
      if (answer === undefined || (answer.type === 'failed' && answer.why.code !== 'compacted')) {
        coverage.hit('poll failed')
        this.#choice.failed(node)
        return this.#later(PAUSE_MS)
      }
      this.#choice.worked()
      this.#took(from, answer, this.#deps.judge.group(group))
      this.#later(host.random.below(PAUSE_MS))
    })
  }

  /** Checks that the changes match this group's log: each once, in order and without gaps. */
  #took(from: Revision, answer: PrimaryAnswer, group: GroupRecord): void {
    const { coverage } = this.#deps
    if (answer.type === 'failed') {
      coverage.hit('watch compacted')
      this.#next = undefined
      return
    }
    assert.equal(answer.type, 'changes', 'a poll was answered by something else')
    if (answer.type !== 'changes') return
    const { batches, next } = answer
    const right = group.history.changes(REGISTERS_RANGE, from, next)
    const words = `changes from ${from} to ${next} of ${group.name}`
    assert.equal(describeBatches(batches), describeBatches(right), words)
    assert.ok(next >= from, `${words}: backwards`)
    coverage.hit(batches.length > 0 ? 'changes watched' : 'watch progress', batches.length || 1)
    for (const { changes } of batches) {
      for (const { key, current } of changes) {
        if (current === undefined) this.#known.delete(key)
        else this.#known.set(key, describeItem(current))
      }
    }
    this.#next = next
    // In another group its revision may be in the future, until it is told that it was compacted.
    if (group.history.has(this.progress)) this.#holds(group)
  }

  /** Checks that the watcher's view matches the log at its revision. */
  #holds({ name, history }: GroupRecord): void {
    if (this.group !== '' && this.group !== name) this.#deps.coverage.hit('watch in another group')
    this.group = name
    const right = history.itemsAt(REGISTERS_RANGE, this.progress).map(describeItem).sort()
    const known = [...this.#known.values()].sort()
    const words = `${this.#deps.host.name} watches ${name} and knows at ${this.progress}`
    assert.equal(known.join(), right.join(), words)
  }
}
